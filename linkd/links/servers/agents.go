package servers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"google.golang.org/protobuf/proto"
)

const (
	// othersWait is how long an agent request that one server has accepted waits for its events, and for
	// the other servers.
	othersWait = time.Second
	// pendingPoll is how often a repetition looks for the end of a client's request for the same agent.
	pendingPoll = 50 * time.Millisecond
)

// executeOnAll sends an agent request to every server. It succeeds if any accepts it, because a queue
// need not exist on all.
func (c *Conn) executeOnAll(intent uint64, order orderFunc, done func(error)) {
	order = sync.OnceValues(order) // once one server has it, the others get it too
	var attempts []*attempt
	for _, m := range c.serving() {
		a := newAttempt(m, intent, order)
		attempts = append(attempts, a)
		c.mu.Lock()
		m.withheld[intent] = a
		c.mu.Unlock()
		c.whenRead(m, a.start)
	}
	c.Go(func() {
		outcome, err := c.collect(attempts)
		if driver.WasSent(err) {
			c.reportMissed(attempts)
		}
		if err != nil {
			done(err)
			return
		}
		c.settle(intent, order, outcome, done)
	})
}

// withholds takes an outcome, which may be nil, if it is to be combined with those of other servers.
func (c *Conn) withholds(m *member, o *fsmpb.Outcome) bool {
	if o == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	a := m.withheld[o.Intent]
	if a != nil {
		a.outcome.Store(o)
	}
	return a != nil
}

// collect waits for the attempts of an agent request, and returns their combined outcome or why there is none.
func (c *Conn) collect(attempts []*attempt) (*fsmpb.Outcome, error) {
	patience, giveUp := context.WithCancel(c.Context())
	defer giveUp()
	results := make(chan error, len(attempts))
	for _, a := range attempts {
		c.Go(func() {
			err := a.wait(c.o.Limits.RequestTimeout)
			if a.outcome.Load().GetResult() == fsmpb.OutcomeResult_DONE {
				c.After(othersWait, giveUp)
				a.m.fence() // without this request's events, the server's driver would refuse the client's next
			}
			results <- err
			c.mu.Lock()
			defer c.mu.Unlock()
			if a.m.withheld[a.intent] == a {
				delete(a.m.withheld, a.intent)
			}
		})
	}
	var failures []error
	for range attempts {
		select {
		case err := <-results:
			if !errors.Is(err, driver.ErrNotSent) {
				failures = append(failures, err)
			}
		case <-patience.Done():
			failures = append(failures, driver.ErrTimeout)
		}
	}
	var refusal *fsmpb.Outcome
	for _, a := range attempts {
		o := a.outcome.Load()
		if o.GetResult() == fsmpb.OutcomeResult_DONE {
			c.logRefusals(attempts)
			return o, nil
		}
		refusal = cmp.Or(refusal, o)
	}
	return cmp.Or(refusal, noServer()), errors.Join(failures...)
}

// logRefusals logs the refusals that the client does not receive.
func (c *Conn) logRefusals(attempts []*attempt) {
	for _, a := range attempts {
		if o := a.outcome.Load(); o.GetResult() == fsmpb.OutcomeResult_REFUSED {
			order, _ := a.order() // it has succeeded before
			c.o.Logger.Info("agent request accepted by only some servers", "refused_by", a.m.link, "device", order.Params.Device, "error", o.Value)
		}
	}
}

// reportMissed reports the servers that have not responded to an agent request.
func (c *Conn) reportMissed(attempts []*attempt) {
	sw, _ := c.o.View().Switch(c.o.Switch)
	for _, s := range sw.GetServers() {
		responded := slices.ContainsFunc(attempts, func(a *attempt) bool { return a.m.link == s.Link && a.outcome.Load() != nil })
		if !responded && !s.Behind {
			c.WithEventLock(func() { c.Emit(reportFact(s.Link, &fsmpb.ServerReport{Kind: fsmpb.ServerReport_MISSED_REQUEST})) })
		}
	}
}

// repeatAgentRequests brings a server's agents to the states that were last requested. It reports false
// if it was interrupted.
func (c *Conn) repeatAgentRequests(m *member) bool {
	for d := range c.o.View().Devices(c.o.Switch) {
		for _, r := range c.awaitRepetitions(m, d.Id) {
			a := newAttempt(m, 0, func() (*driver.Request, error) { return &driver.Request{Params: r}, nil })
			if !c.isInForce(r) || c.o.View().OnTrial(c.o.Switch) {
				continue
			}
			a.start()
			err := a.wait(c.o.Limits.RequestTimeout)
			if errors.Is(err, driver.ErrHalted) || !m.fence() { // the next request needs this one's events
				return false
			}
			c.o.Logger.Debug("agent request repeated on a returning server", "link", m.link, "device", d.Id, "request", r.Option, "error", err)
		}
	}
	return true
}

// settledDevice returns a device once no agent request for it is pending, which a repetition could undo.
func (c *Conn) settledDevice(id string) (*fsm.Switch, *fsm.Device) {
	isPending := func(i *fsm.Intent) bool {
		return i.Switch == c.o.Switch && i.Request.GetService() == fsmpb.Service_SET_AGENT_STATE && i.Request.Device == id
	}
	v := c.o.View()
	for slices.ContainsFunc(slices.Collect(v.Intents()), isPending) && c.Sleep(pendingPoll) {
		v = c.o.View()
	}
	sw, _ := v.Switch(c.o.Switch)
	d, _ := v.Device(c.o.Switch, id)
	return sw, d
}

func (c *Conn) awaitRepetitions(m *member, device string) []*fsmpb.Request {
	sw, d := c.settledDevice(device)
	return repetitions(sw, d, m.link)
}

// isInForce reports whether no client has superseded a request in the meantime.
func (c *Conn) isInForce(r *fsmpb.Request) bool {
	_, d := c.settledDevice(r.Device)
	return slices.ContainsFunc(d.GetAgentRequests(), func(x *fsmpb.Request) bool { return proto.Equal(x, r) })
}

// repetitions returns the requests that a server needs for a device, which may be nil: the first whose effect
// it lacks, and the later ones. A request is left out unless another server still shows its effect, because
// the agent may have undone it on the phone since.
func repetitions(sw *fsm.Switch, d *fsm.Device, link string) (needed []*fsmpb.Request) {
	for i, r := range d.GetAgentRequests() {
		var own, other bool
		for _, view := range d.Views {
			switch s := fsm.ServerNamed(sw, view.Server); {
			case !shows(view, r, d.AgentRequests[i+1:]):
			case view.Server == link:
				own = true
			case mayLackPause(view, r) && !fsm.ServerNamed(sw, link).GetBehind(): // the pause is later than the request
			case !s.GetReachable() || !s.Gap: // during its resync, a server's view may be outdated
				other = true
			}
		}
		if other && (!own || len(needed) > 0) {
			needed = append(needed, r)
		}
	}
	return needed
}

// mayLackPause reports whether a view still shows a request for ready only because the agent's phone is
// on another server.
func mayLackPause(view *fsmpb.ServerView, r *fsmpb.Request) bool {
	return r.Option == "ready" && r.Group == "" && view.Service == fsmpb.ServiceState_SERVICE_OUT
}

// shows reports whether a view has the effect of a request, in the queues that no later request names.
func shows(view *fsmpb.ServerView, r *fsmpb.Request, later []*fsmpb.Request) bool {
	var members, paused int
	for _, q := range view.Queues {
		overridden := slices.ContainsFunc(later, func(x *fsmpb.Request) bool { return x.Group == q.Queue })
		if q.Queue == r.Group || r.Group == "" && !overridden {
			members++
			if callgraph.IsRequestedPause(q) {
				paused++
			}
		}
	}
	switch r.Option {
	case "loggedOn":
		return view.Agent != nil && (members > 0 || r.Group == "")
	case "loggedOff":
		return members == 0
	case "ready":
		return view.Agent != nil && paused == 0
	}
	return view.Agent != nil && paused == members
}
