package liveness

import (
	"cmp"
	"testing"
	"time"
)

var start = time.Unix(1000, 0)

const interval = 2 * time.Second

// world is a connection that steps after every move, with its own account of what it has sent.
type world struct {
	state       State
	o           Observation
	now         time.Time
	heartbeats  int // since the last message
	responses   uint64
	unconfirmed time.Time // since when events have waited for a probe; zero if all are confirmed
	probed      time.Time // when the probe without a response was sent
}

func (w *world) message() { w.o.Received, w.heartbeats = w.now, 0 }

func (w *world) respond(unconfirmed time.Time) {
	w.message()
	w.responses++
	w.unconfirmed, w.probed = unconfirmed, time.Time{}
}

var moves = map[string]func(*world){
	"1 s":            func(w *world) { w.now = w.now.Add(time.Second) },
	"2 s":            func(w *world) { w.now = w.now.Add(2 * time.Second) },
	"message":        (*world).message,
	"event":          func(w *world) { w.unconfirmed = cmp.Or(w.unconfirmed, w.now) },
	"confirm all":    func(w *world) { w.respond(time.Time{}) },
	"confirm some":   func(w *world) { w.respond(w.now) },
	"toggle blocked": func(w *world) { w.o.Blocked = !w.o.Blocked },
	"reject":         func(w *world) { w.o.Rejected = true },
	"session timer":  func(w *world) { w.o.Expires = w.now.Add(3 * time.Second) },
}

// expected applies the rules, in their rank, to the world's own account.
func (w world) expected() (heartbeat, probe Action) {
	if !w.unconfirmed.IsZero() && w.now.Sub(w.unconfirmed) >= time.Second && w.now.Sub(w.probed) >= interval {
		probe = Ping
	}
	o, silence := w.o, w.now.Sub(w.o.Received)
	beatDue := o.Interval > 0 && silence/o.Interval > time.Duration(w.heartbeats)
	for _, rule := range []struct {
		applies bool
		action  Action
	}{
		{(o.Received.IsZero() || o.Rejected) && w.now.Sub(start) < 5*time.Second, None},
		{o.Received.IsZero(), CloseSilent},
		{o.Rejected, Reject},
		{!o.Expires.IsZero() && !o.Expires.After(w.now), Expire},
		{o.Blocked, None},
		{o.Idle > 0 && silence >= o.Idle, CloseIdle},
		{beatDue && (w.heartbeats < o.Misses || o.TCPOnly), Ping},
		{beatDue, CloseUnresponsive},
	} {
		if rule.applies {
			return rule.action, probe
		}
	}
	return None, probe
}

func (w *world) step() (heartbeat, probe Action) {
	heartbeat = w.state.Heartbeat(w.o, w.now)
	if heartbeat == Ping {
		w.heartbeats++
	}
	w.state.Responded(w.responses)
	probe = w.state.Probe(!w.unconfirmed.IsZero(), interval, w.now)
	if probe == Ping {
		w.probed = w.now
	}
	return heartbeat, probe
}

// actsAt reports whether a step at some time would act, if nothing happened until then.
func (w world) actsAt(at time.Time) bool {
	w.now = at
	heartbeat, probe := w.step()
	return heartbeat != None || probe != None
}

// timerIsExact reports whether nothing is due before WakeAt, and something is due then.
func (w world) timerIsExact() bool {
	wake := w.state.WakeAt()
	if wake.IsZero() {
		return !w.actsAt(w.now.Add(time.Hour))
	}
	return !w.actsAt(wake.Add(-1)) && (w.o.Blocked || w.actsAt(wake))
}

func TestEveryOrderOfObservations(t *testing.T) {
	seen := make(map[world]int)
	var walk func(w world, left int, history string)
	walk = func(w world, left int, history string) {
		wantHeartbeat, wantProbe := w.expected()
		heartbeat, probe := w.step()
		if heartbeat != wantHeartbeat || probe != wantProbe {
			t.Fatalf("%s: actions %d and %d, want %d and %d", history, heartbeat, probe, wantHeartbeat, wantProbe)
		}
		if heartbeat > Ping {
			return
		}
		if !w.timerIsExact() {
			t.Fatalf("%s: the timer is not at the next action", history)
		}
		if seen[w] >= left {
			return
		}
		seen[w] = left
		for name, move := range moves {
			next := w
			move(&next)
			walk(next, left-1, history+", "+name)
		}
	}
	for name, o := range map[string]Observation{
		"no heartbeats":      {},
		"heartbeats":         {Interval: interval, Misses: 2},
		"optional responses": {Interval: interval, Misses: 1, TCPOnly: true},
		"idle timeout":       {Idle: 3 * time.Second, TCPOnly: true},
		"both timeouts":      {Interval: interval, Misses: 2, Idle: 3 * time.Second},
	} {
		o.Opened = start
		walk(world{o: o, now: start}, 7, name)
	}
}
