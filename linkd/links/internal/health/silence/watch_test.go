package silence

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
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

func TestEndOfAConnectionWithAnOutstandingProbe(t *testing.T) {
	const never = 60
	var (
		none      = (*Watch).NoneResponds
		event     = (*Watch).Received
		other     = func(w *Watch) { w.OtherResponded(0, 0) }
		steady    = func(w *Watch) { w.OtherResponded(0, time.Hour) }
		scout     = func(w *Watch) { w.Scouted("first") }
		restart   = func(w *Watch) { w.Scouted("second") }
		response  = func(w *Watch) { w.Responded(time.Now()) }
		request   = func(w *Watch) { w.Sent(time.Now().Add(10 * time.Second)) }
		answered  = func(w *Watch) { w.Sent(time.Now().Add(10 * time.Second))() }
		delivered = func(w *Watch) { w.Delivered(time.Now()) }
		paused    = queued{}
		cutOff    = queued{bytes: 1}
		tunnel    net.Conn
	)
	for name, c := range map[string]struct {
		socket net.Conn
		script script
		at     float64
		want   error
	}{
		"alone":                     {paused, script{2: none}, 30, driver.ErrSilent},
		"resumes":                   {paused, script{2: none, 29: response}, never, driver.ErrClosed},
		"another works":             {cutOff, script{1: other}, 5, driver.ErrSilent},
		"another's last message":    {paused, script{0.1: other}, 30, driver.ErrSilent},
		"another has worked unseen": {cutOff, script{2: none, 7: steady}, 7, driver.ErrSilent},
		"another fails later":       {cutOff, script{1: other, 3: none}, 30, driver.ErrSilent},
		"another recovers first":    {cutOff, script{2: none, 7: other, 8: other}, 15.3, driver.ErrSilent},
		"another recovers late":     {cutOff, script{2: none, 20: other}, 30, driver.ErrSilent},
		"the first scout works":     {cutOff, script{1.5: none, 1.6: scout, 2: none}, 5, driver.ErrSilent},
		"the switch has restarted":  {cutOff, script{2: none, 9: restart}, 9, driver.ErrSilent},
		"events without a response": {paused, script{2: none, 12: scout, 13: event}, 18, ErrProbeLost},
		"events in a one-way cut":   {cutOff, script{2: none, 12: scout, 13: event}, 25.3, driver.ErrSilent},
		"unacknowledged request":    {cutOff, script{1: request}, 10.7, ErrUndelivered},
		"acknowledged request":      {paused, script{1: request}, 30, driver.ErrSilent},
		"answered request":          {cutOff, script{1: answered}, 30, driver.ErrSilent},
		"overtaken request":         {cutOff, script{1: request, 2: delivered}, 30, driver.ErrSilent},
		"request in a dead tunnel":  {tunnel, script{1: request}, 10.7, ErrUndelivered},
		"slow request in a tunnel":  {tunnel, script{1: request, 2: response}, never, driver.ErrClosed},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, began := New(Tolerance{SinceProbe: 5 * time.Second}), time.Now()
			w.Establish()
			w.Probed()
			for at, call := range c.script {
				time.AfterFunc(seconds(at), func() { call(w) })
			}
			ctx, cancel := context.WithTimeout(t.Context(), seconds(never))
			defer cancel()
			err := w.Run(ctx, Socket{Conn: c.socket, Instance: "first", Behind: func() bool { return false }})
			if took := time.Since(began); err != c.want || (took-seconds(c.at)).Abs() > step {
				t.Errorf("%s: %v after %v, want %v after %v s", name, err, took, c.want, c.at)
			}
		})
	}
}

func TestSetUpGetsOnlyTheToleranceWhileItReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, began := New(Tolerance{SinceProbe: 5 * time.Second}), time.Now()
		w.Probed()
		err := w.Run(t.Context(), Socket{Behind: func() bool { return time.Since(began) <= time.Minute }})
		if took := time.Since(began); err != driver.ErrSilent || took != 65*time.Second {
			t.Errorf("%v after %v", err, took)
		}
	})
}
