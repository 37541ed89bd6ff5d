package raft_test

import (
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
)

// sharedFields lists the references that copies of a node may share, because their targets never
// change.
var sharedFields = []string{}

func TestCopyFrom_SharesNoField(t *testing.T) {
	original := leaderWithAll(t)
	twin := new(raft.Node)
	eachReference(reflect.ValueOf(original).Elem(), "Node", nil, fillReference)
	twin.CopyFrom(original)
	targets := map[uintptr]bool{}
	shared := map[string]bool{}
	eachReference(reflect.ValueOf(original).Elem(), "Node", nil, func(_ string, v reflect.Value) {
		targets[v.Pointer()] = !v.IsNil()
	})
	eachReference(reflect.ValueOf(twin).Elem(), "Node", nil, func(path string, v reflect.Value) {
		if targets[v.Pointer()] && !shared[path] && !slices.Contains(sharedFields, path) {
			shared[path] = true
			t.Errorf("CopyFrom shares %s. Copy it there or, if its target never changes, add it to sharedFields", path)
		}
	})
}

// fillReference gives an empty slice, map, or pointer a target.
func fillReference(_ string, v reflect.Value) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Slice && v.Len() == 0:
		v.Set(reflect.MakeSlice(t, 1, 1))
	case t.Kind() == reflect.Map && v.Len() == 0:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.Zero(t.Key()), reflect.Zero(t.Elem()))
	case v.IsNil():
		v.Set(reflect.New(t.Elem()))
	}
}

// eachReference visits the slices, maps, and pointers in v. It skips values of the types in outer,
// which contain v.
func eachReference(v reflect.Value, path string, outer []reflect.Type, visit func(string, reflect.Value)) {
	if slices.Contains(outer, v.Type()) {
		return
	}
	outer = append(outer, v.Type())
	if k := v.Kind(); k == reflect.Slice || k == reflect.Map || k == reflect.Pointer {
		visit(path, v)
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			eachReference(open(v.Field(i)), path+"."+v.Type().Field(i).Name, outer, visit)
		}
	case reflect.Array, reflect.Slice:
		for i := range v.Len() {
			eachReference(v.Index(i), path, outer, visit)
		}
	}
}
