package xsiface

import (
	"slices"
	"strconv"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// treatment is what is played to a call at a route point.
type treatment struct {
	kind, id string // kind as in the names of its events
	collect  int
	digits   string
	end      *model.Timer
}

// promptTime is the length of every audio file, and digitTime the wait for digits after it.
const (
	promptTime = 2 * time.Second
	digitTime  = 5 * time.Second
)

// hold keeps a call at its route point until the application has been inactive for too long.
func (f *Face) hold(c *model.Call, point string) bool {
	f.s.Model.Behind(func() {
		if u := f.book.at[point]; u.entry(c.ID) != nil {
			f.awaitAction(u, u.entry(c.ID))
		}
	})
	return true
}

func (f *Face) awaitAction(u *user, e *entry) {
	e.inactive.Stop()
	e.inactive = f.s.Model.After(f.s.Model.RouteWait(), func() {
		if c := f.s.Model.Calls.Live(e.call); c != nil && e.removed.IsZero() && e.agent == nil && e.playing == nil {
			e.failure = "CallFailureDueToInactivity"
			f.s.Model.RouteDefault(c, u.device.ID)
		}
	})
}

func (q *request) routePoint() *user {
	if u := q.f.book.named(q.path[1]); u != nil && u.device.Kind == model.RoutePoint {
		q.log.Devices = []string{u.device.ID}
		return u
	}
	return nil
}

func serveRoutePointQueue(q *request) error {
	u := q.routePoint()
	if u == nil {
		return errNoUser
	}
	q.say("RoutePointQueue", func(w *writer) {
		if len(u.entries) > 0 {
			w.within("queueEntries", func() {
				for _, e := range u.entries {
					q.f.book.entry(w, u, e)
				}
			})
		}
	})
	return nil
}

// withEntry makes a service of an action on a call that waits at a route point and is not offered.
func withEntry(do func(q *request, u *user, e *entry, c *model.Call) error) service {
	return func(q *request) error {
		u := q.routePoint()
		if u == nil {
			return errNoUser
		}
		q.log.Calls = append(q.log.Calls, q.path[3])
		i := slices.IndexFunc(u.entries, func(e *entry) bool { return e.id == q.path[3] })
		if i < 0 || q.m.Calls.Live(u.entries[i].call) == nil {
			return errNoCall
		}
		if u.entries[i].agent != nil {
			return errWrongState
		}
		return do(q, u, u.entries[i], q.m.Calls.Live(u.entries[i].call))
	}
}

func serveDistribute(q *request, u *user, e *entry, c *model.Call) error {
	n, err := q.document("RoutePointDistribute")
	if err != nil {
		return err
	}
	agent := q.f.book.named(n.Value("agentId"))
	if agent == nil || agent.device.Agent() == nil || c.At(agent.device.ID) != nil {
		return forbidden("The user is no agent of the route point.")
	}
	q.f.book.endTreatment(u, e, "Stopped-OfferedWithRingback")
	q.m.Distribute(c, u.device.ID, agent.device.ID)
	return nil
}

func serveRouteTransfer(q *request, u *user, _ *entry, c *model.Call) error {
	n, err := q.document("RoutePointBlindTransfer")
	if err != nil {
		return err
	}
	if q.m.Phones.Deflect(c, u.device.ID, q.f.book.dialled(n.Value("address")), model.Data{}) != nil {
		return forbidden("The address can't be dialled.")
	}
	return nil
}

func serveFail(q *request, u *user, e *entry, c *model.Call) error {
	e.failure = "CallFailureRequested"
	q.m.RouteDefault(c, u.device.ID)
	return nil
}

// plays are the root of each treatment's document, and its name in events.
var plays = map[string][2]string{
	"PlayBusy": {"RoutePointPlayBusy", "Busy"}, "PlayMusicOnHold": {"RoutePointPlayMusicOnHold", "MOH"}, "PlayRingback": {"RoutePointPlayRingBack", "Ringback"},
	"PlaySilence": {"RoutePointPlaySilence", "Silence"}, "PlayTreatment": {"RoutePointPlayTreatment", "Treatment"},
}

func servePlay(q *request, u *user, e *entry, _ *model.Call) error {
	n, err := q.document(plays[q.path[4]][0])
	if err != nil {
		return err
	}
	f := q.f
	f.book.endTreatment(u, e, "Stopped-NewPlayCollect")
	e.treatments++
	t := &treatment{kind: plays[q.path[4]][1], id: strconv.Itoa(e.treatments), collect: len(n.Value("digitMap"))}
	length, reason := time.Duration(q.positive(n, "duration", 1<<20))*time.Second, "Timeout"
	if t.kind == "Treatment" {
		if length = promptTime + digitTime; t.collect == 0 {
			length, reason = promptTime, "EOF"
		}
	}
	t.end = q.m.After(length, func() { f.book.endTreatment(u, e, reason) })
	e.playing, e.idle = t, func() { f.awaitAction(u, e) }
	f.book.tellEntry(u, "RoutePoint"+t.kind+"StartedEvent", e, nil)
	q.say("RoutePointPlayInfo", func(w *writer) { w.text("playCollectId", t.id) })
	return nil
}

func (b *book) endTreatment(u *user, e *entry, reason string) {
	t := e.playing
	if e.playing = nil; t == nil || !slices.Contains(u.entries, e) {
		return
	}
	t.end.Stop()
	b.tellEntry(u, "RoutePoint"+t.kind+"CompletedEvent", e, func(w *writer) {
		w.within("playCollectResult", func() {
			w.text("playCollectId", t.id)
			w.text("completionReason", reason)
			w.text("digits", t.digits)
		})
	})
	e.idle()
}

// pressed gives a caller's digits to the treatment that collects them.
func (b *book) pressed(ev *model.Event) {
	if u := b.queueOf(ev.Conn.Call); u != nil {
		if e := u.entry(ev.Conn.Call); e.playing != nil && e.playing.collect > 0 {
			if e.playing.digits += ev.Digits; len(e.playing.digits) >= e.playing.collect {
				b.endTreatment(u, e, "Match")
			}
		}
	}
}

// serveListen takes a supervisor into an agent's active call.
func serveListen(q *request, u *user) error {
	agent := q.f.book.dialled(q.query.Get("address"))
	c := q.m.Calls.Active(agent)
	if c == nil || c.State(agent) != model.Connected || q.m.Phones.Join(c, agent, u.device.ID, model.Data{}) != nil {
		return forbidden("There is no call to join.")
	}
	q.f.s.Tell()
	h := u.in(c.ID)[0]
	q.say("CallStartInfo", func(w *writer) {
		w.text("callId", h.id)
		w.text("externalTrackingId", h.tracking)
	})
	return nil
}

// serveHotelingGuest associates a user with a host's phone, which takes one guest.
func serveHotelingGuest(q *request, u *user) error {
	n, err := q.document("HotelingGuest")
	if err != nil || !n.Has("hostUserId") {
		return err
	}
	host := q.f.book.named(n.Value("hostUserId"))
	if n.Value("hostUserId") != "" && (host == nil || slices.ContainsFunc(q.f.book.all, func(x *user) bool { return x != u && x.host == host })) {
		return forbidden("The host is not available.")
	}
	if u.host = host; host != nil {
		q.log.Devices = append(q.log.Devices, host.device.ID)
	}
	return nil
}
