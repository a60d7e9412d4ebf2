package driver

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// lined runs a test on a line that serves requests.
func lined(t *testing.T, limits Limits, test func(*Base)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := NewBase(limits)
		defer l.Wait()
		defer l.End(ErrClosed)
		test(l)
	})
}

// What waits is served by its class, as far as there is room for it.
func TestQueue(t *testing.T) {
	lined(t, Limits{MaxOutstanding: 4}, func(l *Base) {
		var ran []string
		ask := func(class Priority, name string) {
			l.Enqueue(class, func() { ran = append(ran, name) }, func(err error) { ran = append(ran, name+" "+err.Error()) })
		}
		want := func(names ...string) {
			t.Helper()
			synctest.Wait()
			if !slices.Equal(ran, names) {
				t.Errorf("ran %q, want %q", ran, names)
			}
			ran = nil
		}
		for _, name := range []string{"b1", "b2", "b3", "b4"} {
			ask(PrioritySnapshot, name)
		}
		ask(PriorityClient, "t1")
		ask(PriorityUrgent, "u1")
		ask(PriorityResponse, "r1")
		l.ReserveForClients()
		l.Go(l.ServeQueue)
		want("r1", "u1", "t1", "b1", "b2") // the last place is for clients' requests
		ask(PriorityClient, "t2")
		ask(PriorityClient, "t3")
		want("t2")
		if n := l.Info(); n.Outstanding != 4 || n.Waiting != 3 {
			t.Errorf("%d outstanding and %d waiting, want 4 and 3", n.Outstanding, n.Waiting)
		}
		l.Release(PriorityClient)
		want("t3")
		l.Halt()
		want("b3 "+ErrHalted.Error(), "b4 "+ErrHalted.Error())
		ask(PriorityUrgent, "u2")
		want("u2")
		l.Resume()
		ask(PriorityIdle, "i1")
		want()
		l.End(ErrClosed)
		want("i1 " + ErrNotSent.Error())
	})
}

// An overloaded switch is asked at a quarter of the rate, and for one snapshot at a time.
func TestOverload(t *testing.T) {
	lined(t, Limits{MaxOutstanding: 100, PerSecond: 4}, func(l *Base) {
		l.Go(l.ServeQueue)
		l.SetOverloaded(true)
		began, ran := time.Now(), make(chan time.Duration, 9)
		for range 3 {
			l.Enqueue(PriorityClient, func() { ran <- time.Since(began) }, nil)
		}
		for i := range 3 {
			if d := <-ran; d != time.Duration(i)*time.Second {
				t.Errorf("request %d was written after %v", i, d)
			}
		}
		l.Enqueue(PrioritySnapshot, func() { ran <- 0 }, nil)
		time.Sleep(time.Minute)
		if len(ran) > 0 {
			t.Error("a snapshot was asked for while others had no answer")
		}
	})
}

// stuck is a log that takes no facts until it is closed.
type stuck chan struct{}

func (s stuck) Submit(*fsmpb.Fact)      { <-s }
func (s stuck) LastOrdinal() uint64     { return 0 }
func (s stuck) AfterApplied(func(bool)) {}
func (stuck) SubmitRaw(RawEvent) bool   { return false }

func TestStall(t *testing.T) {
	lined(t, Limits{Stall: 10 * time.Second}, func(l *Base) {
		log := make(stuck)
		l.SetSink(log)
		time.Sleep(time.Minute)
		if l.Err() != nil {
			t.Fatal("it ended though nothing was said")
		}
		began := time.Now()
		l.Go(func() { l.HandleMessage(func() { l.Emit(ResyncFact("", "")) }) })
		<-l.Done()
		if d := time.Since(began); !errors.Is(l.Err(), ErrStalled) || d < 10*time.Second || d > 20*time.Second {
			t.Errorf("%v after %v", l.Err(), d)
		}
		close(log)
	})
}

func TestTimers(t *testing.T) {
	lined(t, Limits{}, func(l *Base) {
		fired := make(chan int, 3)
		l.After(time.Second, func() { fired <- 1 })
		l.After(time.Second, func() { fired <- 2 }).Stop()
		l.After(time.Minute, func() { fired <- 3 })
		Timer(nil).Stop()
		turns := 0
		for range l.Every(time.Second) {
			if turns++; turns == 5 {
				break
			}
		}
		l.End(ErrClosed)
		l.Wait()
		close(fired)
		if n := <-fired; n != 1 || len(fired) > 0 {
			t.Errorf("timer %d fired, and %d more", n, len(fired))
		}
		if l.Sleep(time.Hour) {
			t.Error("a pause outlived the connection")
		}
	})
}
