// Package attachment lets a protocol carry the description of its whole server, which package guest
// can neither import nor export.
package attachment

// A Holder holds a description. A public type embeds it under an unexported name.
type Holder struct{ description any }

func (h *Holder) slot() *any { return &h.description }

// Slot returns the variable of the Holder that h embeds.
func Slot(h interface{ slot() *any }) *any { return h.slot() }
