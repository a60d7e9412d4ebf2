package sim

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	hotDeskHost, hotDeskGuest = "1908", "1909"
	// hotDeskClient is the number of its T-Server among the further clients.
	hotDeskClient = 9
)

// hotDesk is a phone at which a guest logs on or off after each episode. During the episodes, whoever sits there
// gets calls. A T-Server monitors only the host, and must receive each of them unless it is sent messagesLost.
// The control node knows nothing of the guest, so it is not compared.
type hotDesk struct {
	w      *world
	client *tserver.TServer
	lost   atomic.Bool

	mu sync.Mutex
	// user gets the calls; empty: the guest is logging on or off.
	user string
	// undelivered has the callers whose Delivered is still to come.
	undelivered map[string]bool
}

func newHotDesk(w *world) *hotDesk {
	h := &hotDesk{w: w, user: hotDeskHost, undelivered: make(map[string]bool)}
	var links []string
	for _, m := range w.machines {
		links = append(links, w.listenerAddress(m))
	}
	h.client = tserver.New(tserver.Options{
		Name: "hot desk", Links: links, Devices: []string{hotDeskHost}, Gaps: true, PerDevice: true, Patience: patience,
		Tap: h.received, TapLost: func(int) { h.lost.Store(true) }, Dial: (&stack{network: w.net, ip: extraClientIP(hotDeskClient)}).dial,
	})
	return h
}

func (h *hotDesk) settings(*machine) string {
	return fmt.Sprintf("client \"hotdesk\" { addresses = [%q] }\n", extraClientIP(hotDeskClient))
}

func (h *hotDesk) disturb() {}

func (h *hotDesk) received(_ string, _ int, body []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for caller := range h.undelivered {
		if bytes.Contains(body, []byte("DeliveredEvent")) && bytes.Contains(body, []byte(caller)) {
			delete(h.undelivered, caller)
		}
	}
}

func (h *hotDesk) run(ctx context.Context) {
	var client sync.WaitGroup
	defer client.Wait()
	client.Go(func() { h.client.Run(ctx) })
	for i := 0; ctx.Err() == nil; i++ {
		caller := fmt.Sprintf("+1908%07d", i)
		if user := h.expect(caller); user != "" {
			h.w.do(model.Move{Action: "inbound", Device: caller, To: user})
			clock.Sleep(ctx, step)
			h.w.hangUp(user)
		}
		clock.Sleep(ctx, 3*step)
	}
}

// expect returns the user whom a caller is to call now, or "".
func (h *hotDesk) expect(caller string) string {
	paused := h.w.paused()
	h.mu.Lock()
	defer h.mu.Unlock()
	if paused || h.user == "" {
		return ""
	}
	h.undelivered[caller] = true
	return h.user
}

func (h *hotDesk) lacks() string {
	if !hasMonitors(h.client) {
		return "the hot desk's client lacks its monitor"
	}
	return ""
}

func (h *hotDesk) disagreement() string {
	if parts := h.client.Told(); len(parts) > 0 {
		return fmt.Sprintf("the hot desk's client still has the calls %v", parts)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.undelivered) > 0 && !h.lost.Load() {
		return fmt.Sprintf("the hot desk's client has neither the calls of %v nor messagesLost", h.undelivered)
	}
	return ""
}

func (h *hotDesk) check(episode *episodeRun) {
	lost := h.lost.Swap(false)
	if lost && episode != nil && !h.w.terms(episode, conduct{}).AllowsReport() {
		h.w.fail("the hot desk's client received messagesLost")
	}
}

// changeUser logs the guest on or off, unless h is nil. That takes time, so it follows all checks of an episode.
func (h *hotDesk) changeUser() {
	if h == nil {
		return
	}
	state, next := "loggedOn", hotDeskGuest
	if before := h.seat(""); before == hotDeskGuest {
		state, next = "loggedOff", hotDeskHost
	}
	ctx, cancel := context.WithTimeout(context.Background(), responseLimit)
	defer cancel()
	request := fmt.Sprintf("<device>%s</device><requestedAgentState>%s</requestedAgentState><agentID>%s</agentID>", hotDeskHost, state, hotDeskGuest)
	if err := h.client.Ask(ctx, "SetAgentState", request); err != nil {
		h.w.fail("the guest is not %s: %v", state, err)
	}
	time.Sleep(2 * time.Second) // the standbys follow
	h.seat(next)
}

// seat changes the user who gets the calls, and returns the one before.
func (h *hotDesk) seat(user string) (before string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.undelivered)
	before, h.user = h.user, user
	return before
}
