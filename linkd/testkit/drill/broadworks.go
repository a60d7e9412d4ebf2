package drill

import (
	"context"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// Protocols that the simulated switch of a scene can speak.
const (
	CSTA       = "csta"
	BroadWorks = "broadworks"
	Asterisk   = "asterisk"
)

// unkind makes the simulated BroadWorks do what the interface allows and few expect: the
// far ends hear first of half of the transfers, and half of the transferred calls go on
// under a new tracking ID.
func (s *Scene) unkind() error {
	for _, kind := range []string{"farfirst", "renumber"} {
		if err := s.Switch.Break(switchsim.Fault{Kind: kind, Percent: 50}); err != nil {
			return err
		}
	}
	return nil
}

// readBroadWorks reads what a simulated BroadWorks reports to its users. A phone that is only off the hook has
// no connection there, a queue has one until the agent has answered, and an external party's state is unknown.
func (s Sides) readBroadWorks(ctx context.Context) (*Truth, error) {
	// In this order what didn't change between two readings is as the second has it.
	var x xsiface.Truth
	if err := s.get(ctx, "/xsi", &x); err != nil {
		return nil, fmt.Errorf("read the simulated switch's state: %w", err)
	}
	t, err := s.readModel(ctx)
	if err != nil {
		return nil, err
	}
	parts := map[string][]part{} // by call
	model := map[string]string{} // call and device → state
	for _, c := range t.Calls {
		for _, k := range c.Connections {
			model[c.ID+" "+k.Device] = k.State
		}
	}
	version := map[string]uint64{} // of agents, by device
	for _, a := range t.Agents {
		version[a.Device] = a.Version
	}
	t.Agents = nil
	for _, u := range x.Users {
		for _, c := range u.Calls {
			if slices.ContainsFunc(parts[c.Call], func(k part) bool { return k.Device == u.Device }) {
				continue // the controller of a conference has several
			}
			state, ok := model[c.Call+" "+u.Device]
			if !ok {
				state = "connected" // it hears why its call failed
			}
			parts[c.Call] = append(parts[c.Call], part{u.Device, state})
		}
		for _, e := range u.Entries {
			parts[e.Call] = append(parts[e.Call], part{u.Device, "queued"})
		}
		if state := agentStates[u.Agent]; state != "" {
			t.Agents = append(t.Agents, agent{u.Device, u.Device, version[u.Device], []agentGroup{{State: state}}})
		}
	}
	for i := range t.Calls {
		t.Calls[i].Connections = parts[t.Calls[i].ID]
	}
	t.tracking = map[string]string{}
	for _, session := range x.Sessions {
		t.tracking[session.Tracking] = session.Call
	}
	t.tellsOwnUsers()
	return t, nil
}

// agentStates are ECMA-323's words for an agent's states at a BroadWorks, which has
// one for all queues of an agent.
var agentStates = map[string]string{
	"Sign-In": "agentNotReady", "Available": "agentReady", "Unavailable": "agentNotReady", "Wrap-Up": "agentWorkingAfterCall",
}

// followTracking gives each tracking ID the call that its call went into.
func (s stable) followTracking(t *Truth) {
	into := map[string]string{}
	for _, e := range t.Ended {
		into[e.ID] = e.Into
	}
	for tracking, call := range t.tracking {
		for into[call] != "" {
			call = into[call]
		}
		s.byKey["linkage "+tracking] = call
	}
}

// noticed bounds how long it takes until a failover is recognised and all devices are
// compared.
const noticed = 15 * time.Second

// failServer lets one of the two Application Servers of the BroadWorks fail, and waits
// until the leader has compared every device. It tells how many calls were forgotten.
func (s *Scene) failServer(ctx context.Context) (lost int, took time.Duration, err error) {
	leader, err := s.Cluster.Leader(ctx)
	if err != nil {
		return 0, 0, err
	}
	began := time.Now()
	if err := s.Sides().inject(ctx, switchsim.Fault{Kind: "failover", Server: 1, Percent: 30}); err != nil {
		return 0, 0, err
	}
	t, err := s.Sides().Truth(ctx)
	if err != nil {
		return 0, 0, err
	}
	for _, e := range t.Ended {
		if e.Reason == "forgotten" {
			lost++
		}
	}
	// It begins when most devices are in doubt, and ends when none is.
	ctx, cancel := context.WithTimeout(ctx, noticed)
	defer cancel()
	for doubted := false; ; {
		if n, err := leader.unverified(ctx); err == nil {
			if doubted && n == 0 {
				return lost, time.Since(began), nil
			}
			doubted = doubted || n > len(s.Devices)/2
		}
		if sleep(ctx, 5*time.Millisecond) != nil {
			return lost, time.Since(began), nil // what is wrong then is found by comparing
		}
	}
}

// unverified is how many of the switch's devices a node holds for not compared.
func (n *Process) unverified(ctx context.Context) (devices int, err error) {
	st, err := n.status(ctx)
	if err != nil {
		return 0, err
	}
	for _, sw := range st.Switches {
		devices += int(sw.Unverified)
	}
	return devices, nil
}

// awaitOwnCover waits until the followers' own subscriptions cover every device, if they have any.
func (s *Scene) awaitOwnCover(ctx context.Context) error {
	if !s.o.HotStandby {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	poll(ctx, func() bool { return s.coveringStandbys(ctx) >= 2 })
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("wait for the hot standbys: %w", err)
	}
	return nil
}

func (s *Scene) coveringStandbys(ctx context.Context) (n int) {
	leader, err := s.Cluster.Leader(ctx)
	if err != nil {
		return 0
	}
	status, err := leader.operator.Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		return 0
	}
	for _, l := range status.Msg.Links {
		if l.CoversAll {
			n++
		}
	}
	return n
}
