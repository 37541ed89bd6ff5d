package adapter

import (
	"reflect"
	"testing"

	"raftkv/kv"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestEveryFieldOfACommandIsCopied(t *testing.T) {
	checkRoundTrip(t, func(c kv.Command) kv.Command { return kvCommand(new(commandOf(&c))) })
}

func TestEveryFieldOfAResultIsCopied(t *testing.T) {
	checkRoundTrip(t, func(r kv.Result) kv.Result { return kvResult(resultOf(r)) })
}

// checkRoundTrip sets one field of a T at a time, and checks that roundTrip preserves the value.
func checkRoundTrip[T any](t *testing.T, roundTrip func(T) T) {
	for field := range reflect.TypeFor[T]().Fields() {
		var want T
		switch v := reflect.ValueOf(&want).Elem().FieldByIndex(field.Index); {
		case !field.IsExported():
			continue
		case v.CanUint():
			v.SetUint(1<<64 - 1)
		case v.CanInt():
			v.SetInt(-1)
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.Kind() == reflect.String:
			v.SetString("x")
		default:
			t.Fatalf("%T.%s: add a case for its type here, and copy the field in store.go", want, field.Name)
		}
		if got := roundTrip(want); !reflect.DeepEqual(got, want) {
			t.Errorf("%T.%s is lost: add it to the type and to both conversions in store.go", want, field.Name)
		}
	}
}
