package cstalink

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

const (
	askStatus  = `<RequestSystemStatus NS/>`
	notKnown   = `<CSTAErrorCode NS><operation>serviceNotSupported</operation></CSTAErrorCode>`
	dndOn      = `<DoNotDisturbEvent NS><monitorCrossRefID>1</monitorCrossRefID><device><deviceIdentifier>1000</deviceIdentifier></device><doNotDisturbOn>true</doNotDisturbOn></DoNotDisturbEvent>`
	dndFact    = `feature:{type:DO_NOT_DISTURB via:"1000" device:"1000" on:true}`
	normalNow  = `<RequestSystemStatusResponse NS><systemStatus>normal</systemStatus></RequestSystemStatusResponse>`
	eventsLost = `lost:{reason:"the switch did not respond to a keepalive"}`
)

// A switch that speaks second and doesn't know RequestSystemStatus, whether it says so
// or not, can be used: what it answers about a device shows that it works.
func TestAssociateWithoutSystemStatus(t *testing.T) {
	for _, refuses := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			o := options()
			o.Device = func() string { return "1000" }
			f, opened := dial(t, o)
			if id := f.expect(askStatus); refuses {
				f.say(id, notKnown)
			}
			f.say(f.expect(askDevice), noCalls)
			r := <-opened
			if r.err != nil {
				t.Fatalf("refuses %v: %v", refuses, r.err)
			}
			defer r.c.Close()
			if got := r.c.Status(); got != "normal" {
				t.Errorf("refuses %v: status %q", refuses, got)
			}
			for range 5 { // and its keepalive is that question alone
				f.say(f.expect(askDevice), noCalls)
			}
			f.expect(askDevice)
			began := time.Now()
			f.hang()
			if d := time.Since(began); !errors.Is(r.c.Err(), driver.ErrSilent) || d != 30*time.Second {
				t.Errorf("refuses %v: %v after %v", refuses, r.c.Err(), d)
			}
		})
	}
}

// A refusal may overtake events: only what the switch says of a device has its place
// among them.
func TestBarrierWithoutSystemStatus(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "1000", "1")
		passed := false
		c.RequestStatus(func() { passed = true })
		f.say(f.expect(askStatus), notKnown)
		id := f.expect(askDevice)
		f.event(dndOn)
		want(t, s.told(), dndFact)
		if passed {
			t.Error("the refusal ended the wait, and an event came after it")
		}
		f.say(id, noCalls)
		want(t, s.told())
		if !passed {
			t.Error("the answer about a device did not end the wait")
		}
	})
}

// telling is a link whose switch has told its status when it was asked, and then an event.
func telling(t *testing.T, test func(*fake, *Conn, *sink)) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "1000", "1")
		c.RequestStatus(nil)
		f.say(f.expect(askStatus), normalNow)
		f.event(dndOn)
		want(t, s.told(), dndFact)
		test(f, c, s)
	})
}

// A switch that hangs for some seconds under traffic loses what it had to say, and its
// connection stays. The question that it didn't hear shows it.
func TestSilenceThatLosesEvents(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		f.expect(askStatus) // a second later, and the switch hangs
		time.Sleep(2 * time.Second)
		if d := c.Info().Silent; d != 3*time.Second {
			t.Errorf("silent for %v, want 3s", d)
		}
		f.event(dndOn) // it is back before the time for its answer is over
		want(t, s.told(), dndFact)
		if d := c.Info().Silent; d != 0 {
			t.Errorf("silent for %v, and it speaks", d)
		}
		f.say(f.expect(askStatus), normalNow)
		want(t, s.told())
		time.Sleep(2100 * time.Millisecond) // past the timeout of the first probe
		want(t, s.told(), eventsLost)
		f.event(dndOn)
		want(t, s.told(), dndFact)
	})
}

// It stays silent for longer than an answer may take.
func TestLongSilenceThatLosesEvents(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		f.expect(askStatus)
		f.expect(askStatus)
		f.expect(askDevice)
		want(t, s.told())
		f.event(dndOn)
		f.say(f.expect(askStatus), normalNow)
		want(t, s.told(), eventsLost, dndFact)
	})
}

func TestEventAfterASilenceWaitsOnlyBrieflyForAResponse(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		f.expect(askStatus)
		f.expect(askStatus)
		f.expect(askDevice)
		f.event(dndOn)
		go f.hang()
		time.Sleep(lookAheadTime)
		want(t, s.told(), dndFact)
		f.event(dndOn)
		want(t, s.told(), dndFact)
	})
}

// A paused switch sends its events first, and then its responses in any order.
func TestPauseLosesNothingAndHoldsRequests(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		first, second := f.expect(askStatus), f.expect(askStatus)
		c.Execute(9, answerOrder("77"), func(error) {})
		device := f.expect(askDevice)
		f.quiet(time.Second)
		f.event(dndOn)
		decisive := f.expect(askStatus)
		if _, request := f.read(); !strings.HasPrefix(request, "<AnswerCall") {
			t.Errorf("the link sent %s instead of the held request", request)
		}
		f.say(second, normalNow)
		f.say(device, noCalls)
		f.say(first, normalNow)
		f.say(decisive, normalNow)
		want(t, s.told(), dndFact)
	})
}

// It is asked a second after its last event, whenever that came.
func TestAskedASecondAfterTheLastEvent(t *testing.T) {
	for _, later := range []time.Duration{0, 100, 400, 900} {
		telling(t, func(f *fake, c *Conn, s *sink) {
			time.Sleep(later * time.Millisecond)
			f.event(dndOn)
			last := time.Now()
			f.expect(askStatus)
			if d := time.Since(last); d != lull {
				t.Errorf("an event %d ms after another: asked %v after it, want %v", later, d, lull)
			}
		})
	}
}

// A shorter silence shows in the probe that follows a client's request.
func TestUnansweredRequestShowsLostEventsOnlyWithItsProbe(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		f.say(f.expect(askStatus), normalNow)
		request := func() (probe string) {
			time.Sleep(time.Millisecond)
			c.Execute(9, answerOrder("77"), func(error) {})
			f.read()
			return f.expect(askStatus)
		}
		f.say(request(), normalNow)
		time.Sleep(6 * time.Second)
		want(t, s.told())

		request()
		time.Sleep(time.Second)
		f.say("0000", `<SystemStatus NS/>`)
		f.expect(`<SystemStatusResponse NS/>`)
		f.say(f.expect(askStatus), normalNow)
		want(t, s.told(), eventsLost)
	})
}
