package sim

import (
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// usedIDs has what each ID has stood for, in the stream and in the webhook.
type usedIDs struct {
	// events has each event's body, and starts has the ID of the event that has started each call.
	events, starts map[string]string
}

// checkIDs requires an ID to stand for one event, or one call, for ever. The caller holds mu.
func (a *appClient) checkIDs(e *appevent.Event, body string) {
	if a.ids.events == nil {
		a.ids = usedIDs{events: map[string]string{}, starts: map[string]string{}}
	}
	if earlier, ok := a.ids.events[e.ID]; ok && earlier != body {
		a.w.fail("two events have one ID: %s and %s", earlier, body)
	}
	a.ids.events[e.ID] = body
	if e.Type != appevent.Started || a.w.o.Island { // An island's summary starts its calls again.
		return
	}
	if earlier, ok := a.ids.starts[e.Call.ID]; ok && earlier != e.ID {
		a.w.fail("two calls have the ID %s: the events %s and %s have started them", e.Call.ID, earlier, e.ID)
	}
	a.ids.starts[e.Call.ID] = e.ID
}

// expectRestore drops what the application expects of the webhook, whose queue returns to the images too.
// A call that was still being dialled in the images can start again after the reset.
func (a *appClient) expectRestore(dialling []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range dialling {
		delete(a.ids.starts, id)
	}
	a.awaitsReset, a.goal = true, appevent.Cursor{}
	clear(a.streamed)
	clear(a.endedHere)
	clear(a.hookedEnds)
}
