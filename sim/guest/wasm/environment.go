package wasm

import (
	"strings"
	"sync"

	guest "raftkv/sim/guest/api"
)

// withEnv returns the program that runs p's code with the given environment variables. It has an
// image of its own, because a module may read its environment while it initializes.
func (p *program) withEnv(env []guest.Setting) *program {
	if len(env) == 0 {
		return p
	}
	var block strings.Builder
	for _, s := range env {
		block.WriteString(s.Name + "=" + s.Value + "\x00")
	}
	once, _ := p.variants.LoadOrStore(block.String(), sync.OnceValues(func() (*program, error) {
		variant := &program{compiled: p.compiled, environ: block.String()}
		return variant, variant.warmUp()
	}))
	variant, err := once.(func() (*program, error))()
	if err != nil {
		panic(err)
	}
	return variant
}

// environSizes implements environ_sizes_get.
func environSizes(i *instance, stack []uint64) {
	i.put32(stack[0], uint32(strings.Count(i.program.environ, "\x00")))
	i.put32(stack[1], uint32(len(i.program.environ)))
	stack[0] = 0
}

// environGet implements environ_get.
func environGet(i *instance, stack []uint64) {
	pointer := stack[0]
	at := stack[1]
	for variable := range strings.SplitAfterSeq(i.program.environ, "\x00") {
		if variable != "" {
			copy(i.slice(at, uint64(len(variable))), variable)
			i.put32(pointer, uint32(at))
			pointer += 4
			at += uint64(len(variable))
		}
	}
	stack[0] = 0
}
