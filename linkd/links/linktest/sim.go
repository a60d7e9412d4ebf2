package linktest

import (
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// Violations fails for each request that strayed from the standard.
func (r *Rig) Violations() {
	r.T.Helper()
	for _, v := range r.Sim.Violations() {
		r.T.Errorf("violation: %+v", v)
	}
}

// Fault injects a fault into the switch.
func (r *Rig) Fault(f switchsim.Fault) {
	r.T.Helper()
	if err := r.Sim.Break(f); err != nil {
		r.T.Fatal(err)
	}
}

// Do makes one move at a phone.
func (r *Rig) Do(m switchsim.Move) string {
	r.T.Helper()
	done, err := r.Sim.Do(m)
	if err != nil {
		r.T.Fatal(err)
	}
	synctest.Wait()
	return done.Call
}

// Script makes a call in every state that lasts: ringing, held, in consultation,
// in conference, connected.
func (r *Rig) Script() {
	r.T.Helper()
	inbound := func(to string) string {
		return r.Do(switchsim.Move{Action: "inbound", Device: "+19005550" + to, To: to})
	}
	inbound("1900")
	for _, d := range []string{"1901", "1902", "1904", "1906"} {
		call := inbound(d)
		r.Do(switchsim.Move{Action: "answer", Device: d, Call: call})
		switch d {
		case "1901":
			r.Do(switchsim.Move{Action: "hold", Device: d, Call: call})
		case "1902":
			r.Do(switchsim.Move{Action: "consult", Device: d, Call: call, To: "1903"})
		case "1904":
			second := r.Do(switchsim.Move{Action: "consult", Device: d, Call: call, To: "1905"})
			r.Do(switchsim.Move{Action: "answer", Device: "1905", Call: second})
			r.Do(switchsim.Move{Action: "conference", Device: d, Call: call, Other: second})
		}
	}
}

// Quiesce lets traffic stop for a moment, so that nothing is under way.
func (r *Rig) Quiesce(rate float64) {
	r.T.Helper()
	r.Sim.SetRate(0)
	time.Sleep(500 * time.Millisecond)
	r.Await(10*time.Second, "nothing is under way", Ready)
	r.Sim.SetRate(rate)
}

// OneCall has 1900 called, answer and hang up.
func (r *Rig) OneCall() {
	call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
	time.Sleep(time.Second)
	r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
	time.Sleep(time.Second)
	r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
	time.Sleep(time.Second)
}
