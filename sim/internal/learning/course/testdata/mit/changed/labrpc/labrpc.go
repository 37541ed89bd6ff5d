// Package labrpc is a test fixture with a parameter that the lab's Call lacks.
package labrpc

import "time"

type ClientEnd struct{ _ byte }

func (*ClientEnd) Call(method string, args, reply any, timeout time.Duration) bool { return false }
