package silence

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// queued is a socket with so many unacknowledged bytes.
type queued struct {
	net.Conn
	bytes int
}

func (q queued) Unacknowledged() int { return q.bytes }

// script has the calls of a Watch, by their time in seconds.
type script map[float64]func(*Watch)

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func no() bool { return false }

// never is the end of a script.
const never = 60

var (
	none       = (*Watch).NoneResponds
	event      = func(w *Watch) { w.Received(time.Now()) }
	backlog    = func(w *Watch) { w.Received(time.Now().Add(-20 * time.Second)) }
	other      = func(w *Watch) { w.OtherResponded(0, 0) }
	steady     = func(w *Watch) { w.OtherResponded(0, time.Hour) }
	scout      = func(w *Watch) { w.Scouted(Scout{Works: true}) }
	restart    = func(w *Watch) { w.Scouted(Scout{Works: true, Instance: Instance{ID: "second"}}) }
	response   = func(w *Watch) { w.Responded(time.Now()) }
	ownFails   = func(w *Watch) { w.Scouted(Scout{OwnRoute: true}) }
	ownRefused = func(w *Watch) { w.Scouted(Scout{Connected: true, OwnRoute: true}) }
	ownHangs   = func(w *Watch) {
		w.Scouted(Scout{Connected: true, OwnRoute: true, UnreachableSince: time.Now().Add(-time.Second)})
	}
	ownTimeout = func(w *Watch) { w.Scouted(Scout{OwnRoute: true, UnreachableSince: time.Now().Add(-time.Second)}) }
	ownScout   = func(w *Watch) { w.Scouted(Scout{Works: true, OwnRoute: true, Instance: Instance{ID: "first"}}) }

	paused = queued{}
	cutOff = queued{bytes: 1}
	tunnel net.Conn
)

// ending is a connection whose probe is sent at 0 s, and how it must end.
type ending struct {
	socket net.Conn
	script script
	at     float64
	want   error
}

// checkEndings runs each case on a new Watch, which prepare may change before the probe.
func checkEndings(t *testing.T, tolerance time.Duration, prepare func(*Watch), cases map[string]ending) {
	for name, c := range cases {
		synctest.Test(t, func(t *testing.T) {
			w, began := New(Tolerance{SinceProbe: tolerance}), time.Now()
			prepare(w)
			w.Probed()
			for at, call := range c.script {
				time.AfterFunc(seconds(at), func() { call(w) })
			}
			ctx, cancel := context.WithTimeout(t.Context(), seconds(never))
			defer cancel()
			err := w.Run(ctx, Socket{Conn: c.socket, Instance: Instance{ID: "first"}, Behind: no, TakesProbes: no})
			if took := time.Since(began); err != c.want || (took-seconds(c.at)).Abs() > step {
				t.Errorf("%s: %v after %v, want %v after %v s", name, err, took, c.want, c.at)
			}
		})
	}
}

func TestEndOfAConnectionWithAnOutstandingProbe(t *testing.T) {
	checkEndings(t, 5*time.Second, (*Watch).Establish, map[string]ending{
		"alone":                        {paused, script{2: none}, 30, ErrSilent},
		"resumes":                      {paused, script{2: none, 29: response}, never, context.DeadlineExceeded},
		"another works":                {cutOff, script{1: steady}, 5, ErrSilent},
		"another's last message":       {paused, script{0.1: steady}, 30, ErrSilent},
		"another has worked unseen":    {cutOff, script{2: none, 7: steady}, 7, ErrSilent},
		"another fails later":          {cutOff, script{1: steady, 3: none}, 30, ErrSilent},
		"another is new":               {cutOff, script{3: other}, 7.3, ErrSilent},
		"another recovers first":       {cutOff, script{2: none, 7: other, 8: other}, 15.3, ErrSilent},
		"another recovers late":        {cutOff, script{2: none, 18: other}, 30, ErrSilent},
		"its route recovers late":      {cutOff, script{2: none, 18: ownScout, 37.3: ownScout}, 37.3, ErrSilent},
		"its route recovers last":      {cutOff, script{2: none, 29: ownScout}, 40, ErrSilent},
		"the first scout works":        {cutOff, script{1.5: none, 1.6: ownScout, 2: none, 5: ownScout}, 5, ErrSilent},
		"the line flaps":               {cutOff, script{1.6: ownScout, 6: ownFails}, 40, ErrSilent},
		"it flaps after a pause":       {paused, script{2.3: ownScout, 6.5: ownFails}, 40, ErrSilent},
		"the switch is only slow":      {paused, script{1.6: ownScout, 4.6: ownScout}, 5, ErrSilent},
		"it refuses later scouts":      {paused, script{1.6: ownScout, 2.6: ownRefused, 4.6: ownRefused}, 5, ErrSilent},
		"it pauses again":              {paused, script{1.6: ownScout, 7.6: ownHangs, 12: response}, never, context.DeadlineExceeded},
		"it pauses again, and returns": {paused, script{1.6: ownScout, 7.6: ownHangs, 9: ownScout, 19.4: ownScout}, 19.4, ErrSilent},
		"it refuses all scouts":        {paused, script{1.6: ownRefused, 4.6: ownRefused}, 30, ErrSilent},
		"the switch has restarted":     {cutOff, script{2: none, 9: restart}, 9, ErrSilent},
		"events without a response":    {paused, script{2: none, 12: scout, 13: event}, 18, ErrProbeLost},
		"a backlog on a narrow line":   {paused, script{2: none, 12: scout, 13: backlog, 17: backlog}, 18, ErrSilent},
		"a backlog that ends":          {paused, script{2: none, 12: scout, 13: backlog}, 18, ErrProbeLost},
		"events behind a backlog":      {paused, script{2: none, 12: scout, 13: backlog, 17: event}, 18, ErrProbeLost},
		"events in a one-way cut":      {cutOff, script{2: none, 12: scout, 13: event}, 25.3, ErrSilent},
		"events in a tunnel":           {tunnel, script{2: none, 12: scout, 13: event}, 25.3, ErrProbeLost},
		"the tunnel's probe is late":   {tunnel, script{2: none, 12: scout, 13: event, 24: response}, never, context.DeadlineExceeded},
	})
}

// workingFor is a survey with another connection that has been open for some seconds.
func workingFor(s float64) func(*Watch) { return func(w *Watch) { w.OtherResponded(0, seconds(s)) } }

func TestConnectionEndsOnceOnlyItsOwnRouteFails(t *testing.T) {
	checkEndings(t, 5*time.Second, (*Watch).Establish, map[string]ending{
		"a standby server takes over":     {cutOff, script{2: none, 15: workingFor(0), 17: ownTimeout, 17.2: workingFor(2.2)}, 17.2, ErrSilent},
		"only scouts reach it":            {cutOff, script{2: none, 15: scout, 17: ownTimeout, 17.2: scout}, 17.2, ErrSilent},
		"the scout predates the recovery": {cutOff, script{2: none, 15: workingFor(0), 15.5: ownTimeout, 16: workingFor(1)}, 30, ErrSilent},
		"the other link has failed too":   {cutOff, script{2: none, 15: workingFor(0), 17: ownTimeout, 17.2: workingFor(0.1)}, 30, ErrSilent},
		"its route refuses":               {cutOff, script{2: none, 14: ownTimeout, 15: workingFor(0), 17: ownRefused, 17.2: workingFor(2.2)}, 30, ErrSilent},
	})
}

func TestHangingServerIsLeftForOneThatOnlyScoutsReach(t *testing.T) {
	var stopped atomic.Bool
	otherServer := func(w *Watch) { stopped.Store(stopped.Load() || !w.Scouted(Scout{Works: true})) }
	checkEndings(t, 5*time.Second, (*Watch).Establish, map[string]ending{
		"it hangs after a login": {
			paused, script{1.6: otherServer, 1.7: ownScout, 2.7: otherServer, 4.6: ownHangs, 4.7: otherServer, 7.6: ownHangs, 7.7: otherServer}, 7.7, ErrSilent,
		},
	})
}

func TestForgottenConnectionEndsBeforeItsKeepalives(t *testing.T) {
	checkEndings(t, 20*time.Second, (*Watch).Establish, map[string]ending{
		"forgotten":           {cutOff, script{1.6: ownScout, 5: ownScout}, 5, ErrSilent},
		"after an outage":     {cutOff, script{4: ownScout, 9: ownScout, 9.3: ownScout}, 9.3, ErrSilent},
		"slow switch":         {paused, script{1.6: ownScout, 5: ownScout}, 20, ErrSilent},
		"tunnel":              {tunnel, script{1.6: ownScout, 5: ownScout}, 20, ErrSilent},
		"another route works": {cutOff, script{1.6: scout, 5: scout}, 20, ErrSilent},
		"the outage goes on":  {cutOff, script{1.6: ownScout, 8: ownFails, 12: ownScout, 25: ownScout, 25.3: ownScout}, 25.3, ErrSilent},
	})
	checkEndings(t, Forever, (*Watch).Establish, map[string]ending{
		"no keepalives": {cutOff, script{1.6: ownScout, 5: ownScout}, never, context.DeadlineExceeded},
	})
}

func TestLongPathGetsItsSeventhRetransmission(t *testing.T) {
	for roundTrip, limit := range map[time.Duration]float64{48 * time.Millisecond: 36.1, 200 * time.Millisecond: 40} {
		measure := func(w *Watch) {
			w.Establish()
			w.Delivered(time.Now().Add(-roundTrip))
			w.Delivered(time.Now().Add(-time.Minute)) // a response that an outage has delayed
		}
		checkEndings(t, 20*time.Second, measure, map[string]ending{roundTrip.String(): {cutOff, nil, limit, ErrSilent}})
	}
}

func TestScoutIsDueAtOnceOnlyForAnUnacknowledgedProbe(t *testing.T) {
	for socket, want := range map[net.Conn]bool{cutOff: true, paused: false, tunnel: false} {
		synctest.Test(t, func(t *testing.T) {
			w := New(Tolerance{SinceProbe: 20 * time.Second})
			w.Probed()
			ctx, cancel := context.WithTimeout(t.Context(), After)
			defer cancel()
			_ = w.Run(ctx, Socket{Conn: socket, Behind: no, TakesProbes: no})
			if got := w.State().NeedsScout; got != want {
				t.Errorf("%v: NeedsScout is %v", socket, got)
			}
		})
	}
}

func TestStartTimeShowsARestart(t *testing.T) {
	first := Instance{Started: time.Unix(1000, 0)}
	for name, c := range map[string]struct {
		started, heard int64
		want           bool
	}{
		"the same process":          {1001, 1100, false},
		"a young one":               {1001, 1000, false},
		"a reading that was slow":   {1005, 1100, false},
		"a start during the outage": {1120, 1100, true},
	} {
		if got := (Instance{Started: time.Unix(c.started, 0)}).replaces(first, time.Unix(c.heard, 0)); got != c.want {
			t.Errorf("%s: replaces is %v", name, got)
		}
	}
}

func TestSetUpGetsOnlyTheToleranceWhileItReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := New(Tolerance{SinceProbe: 5 * time.Second}), time.Now()
		w.Probed()
		err := w.Run(t.Context(), Socket{Behind: func() bool { return time.Since(began) <= time.Minute }})
		if took := time.Since(began); err != ErrSilent || took != 65*time.Second {
			t.Errorf("%v after %v", err, took)
		}
	})
}

// A new leader can open a connection and select it before its first survey.
func TestConnectionIsExpectedBeforeItIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(Tolerance{SinceProbe: 5 * time.Second})
		w.Probed()
		time.Sleep(time.Second)
		if !w.State().Expected {
			t.Error("without evidence of other connections, it is not expected")
		}
		steady(w)
		if w.State().Expected {
			t.Error("it is expected although another connection has worked throughout")
		}
	})
}

// A connection that is probed late in an outage gets its response before it is silent. It has not worked throughout,
// so it must not have the connections given up that were probed earlier.
func TestLateResponseEndsTheSteadyTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{100 * time.Millisecond: time.Minute + 100*time.Millisecond, time.Second: 0} {
		synctest.Test(t, func(t *testing.T) {
			w := New(Tolerance{})
			time.Sleep(time.Minute)
			w.Probed()
			time.Sleep(took)
			response(w)
			if got := w.State().Steady; got != want {
				t.Errorf("after a response in %v, the connection has been steady for %v, want %v", took, got, want)
			}
		})
	}
}
