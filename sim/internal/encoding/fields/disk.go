package fields

import (
	"encoding/binary"
	"fmt"
	"reflect"

	raft "raftkv/raft/api"
)

// The fields that a user has added to the types on the disk.
var (
	OfHardState List[raft.HardState] = added(reflect.TypeFor[raft.HardState]())
	OfEntry     List[raft.Entry]     = added(reflect.TypeFor[raft.Entry]())
	OfSnapshot  List[raft.Snapshot]  = added(reflect.TypeFor[raft.Snapshot]())
)

// ErrDisk names an added field that the disk cannot store. It is nil if there is none.
var ErrDisk = checkStorable(OfHardState, OfEntry, OfSnapshot)

func checkStorable(lists ...[]field) (err error) {
	for _, list := range lists {
		for _, f := range list {
			eachLeaf(reflect.New(f.typ).Elem(), func(v reflect.Value) {
				if !isScalar(v.Kind()) {
					err = fmt.Errorf("%s has the type %v, but the disk holds only numbers, "+
						"booleans, strings, and arrays and structs of them", f.name, f.typ)
				}
			})
		}
	}
	return err
}

// Append appends the listed fields of *value to b, as strings that each begin with their length.
func (l List[T]) Append(b []byte, value *T) []byte {
	if len(l) == 0 {
		return b
	}
	return encode(b, l, new(*value)) // a copy, so that value does not escape to the heap
}

// Read sets the fields that [List.Append] has encoded. Each call of next returns one string.
func (l List[T]) Read(value *T, next func() string) {
	if len(l) > 0 {
		copied := *value
		decode(l, &copied, next)
		*value = copied
	}
}

func encode(b []byte, list []field, pointer any) []byte {
	for _, f := range list {
		eachLeaf(f.in(pointer), func(v reflect.Value) {
			var data []byte
			switch {
			case v.Kind() == reflect.String:
				data = []byte(v.String())
			case v.CanInt():
				data = binary.AppendUvarint(nil, uint64(v.Int()))
			case v.CanUint():
				data = binary.AppendUvarint(nil, v.Uint())
			default:
				data = memoryOf(v)
			}
			b = append(binary.AppendUvarint(b, uint64(len(data))), data...)
		})
	}
	return b
}

func decode(list []field, pointer any, next func() string) {
	for _, f := range list {
		eachLeaf(f.in(pointer), func(v reflect.Value) {
			data := next()
			number, _ := binary.Uvarint([]byte(data))
			switch {
			case v.Kind() == reflect.String:
				v.SetString(data)
			case v.CanInt():
				v.SetInt(int64(number))
			case v.CanUint():
				v.SetUint(number)
			default:
				copy(memoryOf(v), data)
			}
		})
	}
}

// memoryOf returns the memory of a boolean, a float, or a complex number, whose size is the same on
// all machines.
func memoryOf(v reflect.Value) []byte {
	if !isScalar(v.Kind()) {
		panic(ErrDisk)
	}
	size := int(v.Type().Size())
	return reflect.SliceAt(reflect.TypeFor[byte](), v.Addr().UnsafePointer(), size).Bytes()
}
