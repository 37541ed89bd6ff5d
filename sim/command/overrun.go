package command

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// An overrun says what a sweep or a study is waiting for, once it has exceeded its budget by a
// tenth. The runs in progress must finish, and each kind of failure must be examined.
type overrun struct {
	sh     *shell
	budget time.Duration

	sync.Mutex
	step func() string // describes the work in progress, or returns ""
	told string
}

// watchBudget sets sh.overrun until end is called. It does nothing if the budget is 0.
func (sh *shell) watchBudget(budget time.Duration) (end func()) {
	if budget == 0 || sh.silence == nil {
		return func() {}
	}
	o := &overrun{sh: sh, budget: budget}
	done := make(chan struct{})
	o.step, sh.overrun = func() string { return "" }, o
	go func() {
		for wait := budget + max(budget/10, time.Second); ; wait = time.Second {
			select {
			case <-done:
				return
			case <-time.After(wait):
				o.tell()
			}
		}
	}()
	return sync.OnceFunc(func() { done <- struct{}{} })
}

// followRuns is a value for [campaign.Options].OnStart. o may be nil.
func (o *overrun) followRuns(running func() []string) {
	o.follow(func() string {
		if labels := running(); len(labels) > 0 {
			return "waiting for " + strings.Join(labels, "; ")
		}
		return ""
	})
}

// follow sets the function that describes the work in progress. o may be nil.
func (o *overrun) follow(step func() string) {
	if o != nil {
		o.Lock()
		defer o.Unlock()
		o.step = step
	}
}

// tell prints the work in progress, unless it is the same as last time.
func (o *overrun) tell() {
	o.Lock()
	defer o.Unlock()
	if step := o.step(); step != "" && step != o.told {
		defer o.sh.silence.interrupt()()
		o.told = step
		o.sh.interject(fmt.Sprintf("sim: the budget of %v has ended; still %s", o.budget, step))
	}
}
