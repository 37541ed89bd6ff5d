//go:build !linux && !darwin

package wasm

func newAddressSpace() *addressSpace { return new(addressSpace) }

func (s *addressSpace) discard(int) bool { return false }

func (s *addressSpace) release() { s.bytes = nil }
