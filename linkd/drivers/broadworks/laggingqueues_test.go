package broadworks

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/transport/xsi"
)

// offerAt is the event of a phone that the queue starts at a time of the server.
func offerAt(agent string, ms xsi.Timestamp) userEvent {
	return ringing(agent, "+555", ofQueue, startedAt(ms))
}

// stopAt is the event of a phone that stops ringing at a time of the server.
func stopAt(agent string, ms xsi.Timestamp) userEvent {
	return at(agent, xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "+555", func(c *xsi.Call) { c.ReleaseTime = ms })
}

func TestQueueThatStartsItsPhonesSlowlyIsNeitherDelayedNorAGap(t *testing.T) {
	offered, bounced := queued(xsi.ACDCallOfferedToAgent), queued(xsi.ACDCallBounced)
	firstRound := []userEvent{offered, offerAt("1001", 1), offerAt("1002", 1), stopAt("1001", 2), stopAt("1002", 2)}
	for name, before := range map[string][]userEvent{
		"one offer":                     {offered, offerAt("1001", 1000)},
		"an offer for each phone":       {offered, offerAt("1001", 1000), offered},
		"second round":                  append(firstRound, bounced, offered, offerAt("1001", 1000)),
		"second round, with late queue": append(firstRound, offerAt("1001", 1000), bounced, offered),
	} {
		for _, spread := range []xsi.Timestamp{150, 900, 8000} {
			t.Run(name, func(t *testing.T) {
				withLagRig(t, func(r *lagRig) {
					r.receive(queued(xsi.ACDCallAdded))
					for _, e := range before {
						r.wantWait(e, xsiintake.CauseWait)
					}
					time.Sleep(time.Duration(spread) * time.Millisecond)
					r.wantWait(offerAt("1002", 1000+spread), xsiintake.CauseWait)
					if r.c.link.subs.HasOpenRequest("1001") {
						r.Error("the first phone's subscription is refreshed")
					}
					r.wantWait(at("1002", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "+555", answeredAt(1100+spread)), xsiintake.CauseWait)
					r.receive(stopAt("1001", 1100+spread))
					r.want(r.gaps(), "")
				})
			})
		}
	}
}

// The first agent refuses the call. That agent's events and the queue's are 800 ms behind the second agent's.
func TestNextAgentOfAQueueAwaitsTheReleaseOfOneWhoLags(t *testing.T) {
	withLagRig(t, func(r *lagRig) {
		r.receive(queued(xsi.ACDCallAdded), offerAt("1001", 1000))
		time.Sleep(100 * time.Millisecond)
		r.mapped()
		r.receive(offerAt("1002", 1900))
		synctest.Sleep(800 * time.Millisecond)
		r.receive(stopAt("1001", 1900), queued(xsi.ACDCallBounced))
		r.want(strings.Join(r.mapped(), "; "), "connectioncleared x/1001; delivered x/1002 calling=+555 called=7000 last=7000")
	})
}

// The second phone has started at 1400, and has waited in vain.
func TestLateReleaseOfAnAgentIsAGapOnlyIfItPrecedesTheNextPhone(t *testing.T) {
	for released, want := range map[xsi.Timestamp]string{1400: "1001 1002", 1401: "", 0: ""} {
		for _, event := range []xsi.EventType{xsi.ACDCallBounced, xsi.ACDCallOfferedToAgent} {
			withLagRig(t, func(r *lagRig) {
				r.receive(queued(xsi.ACDCallAdded), offerAt("1001", 1000), queued(event))
				time.Sleep(400 * time.Millisecond)
				r.receive(offerAt("1002", 1400))
				time.Sleep(2 * xsiintake.CertainWait)
				r.receive(stopAt("1001", released))
				r.want(r.gaps(), want)
			})
		}
	}
}
