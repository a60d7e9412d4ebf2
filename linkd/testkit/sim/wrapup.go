package sim

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// wrapUpWait is how long a BroadWorks agent stays busy after a queue's call, unless its next state comes.
const wrapUpWait = 250 * time.Millisecond

// checkWrapUp requires that a BroadWorks agent is not ready just before its wrap-up. A comparison cannot show
// that, because the control node would have the same state. It must precede checkSince, which stores the event.
func (a *appClient) checkWrapUp(e *appevent.Event) {
	if a.w.o.Protocol != BroadWorks || e.Agent == nil || e.Agent.State != "wrap_up" {
		return
	}
	old := a.agents[[3]string{e.Agent.DN, e.Agent.Agent, e.Agent.Group}]
	if old == nil || old.State != "ready" {
		return
	}
	ready, _ := time.Parse(time.RFC3339, old.Since) // checkSince fails for a malformed time
	wrapUp, _ := time.Parse(time.RFC3339, e.Time)
	if length := wrapUp.Sub(ready); length < wrapUpWait {
		text := fmt.Sprintf("the agent at %s was ready for %s before its wrap-up", e.Agent.DN, length)
		a.w.deviate(promise.Deviation{Check: promise.BusyUntilWrapUp}, text)
	}
}
