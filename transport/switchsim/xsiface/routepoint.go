package xsiface

import (
	"cmp"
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

// queue is the route point or call center that the path names, or nil.
func (q *request) queue() *user {
	kind := map[string]model.DeviceKind{"routepoint": model.RoutePoint, "callcenter": model.Queue}[q.path[0]]
	if u := q.f.book.named(q.path[1]); u != nil && u.device.Kind == kind {
		q.log.Devices = []string{u.device.ID}
		return u
	}
	return nil
}

func serveQueue(q *request) error {
	u := q.queue()
	if u == nil {
		return errNoUser
	}
	q.say(map[string]string{"routepoint": "RoutePointQueue", "callcenter": "ACDQueue"}[q.path[0]], func(w *writer) { q.f.book.everything(w, u) })
	return nil
}

type entryService func(q *request, u *user, e *entry, c *model.Call) error

// withEntry makes a service of an action on a queued call, which may be ringing at an agent.
func withEntry(do entryService) service {
	return func(q *request) error {
		u := q.queue()
		if u == nil {
			return errNoUser
		}
		q.log.Calls = append(q.log.Calls, q.path[3])
		i := slices.IndexFunc(u.entries, func(e *entry) bool { return e.id == q.path[3] })
		if i < 0 || q.m.Calls.Live(u.entries[i].call) == nil {
			return errNoCall
		}
		return do(q, u, u.entries[i], q.m.Calls.Live(u.entries[i].call))
	}
}

// withWaitingEntry is withEntry for an action that is refused while the call rings at an agent.
func withWaitingEntry(do entryService) service {
	return withEntry(func(q *request, u *user, e *entry, c *model.Call) error {
		if e.agent != nil {
			return errWrongState
		}
		return do(q, u, e, c)
	})
}

func serveReleaseEntry(q *request, u *user, e *entry, c *model.Call) error {
	e.released = true
	q.m.Calls.ClearAll(c, u.device.ID, "normalClearing")
	return nil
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

func serveRouteTransfer(q *request, u *user, e *entry, c *model.Call) error {
	n, err := q.document("RoutePointBlindTransfer")
	if err != nil {
		return err
	}
	return q.transferEntry(u, e, c, n.Value("address"))
}

func serveQueueTransfer(q *request, u *user, e *entry, c *model.Call) error {
	if !q.query.Has("phoneno") {
		return q.bad("BlindTransfer at a call center needs phoneno", "The number is missing.")
	}
	return q.transferEntry(u, e, c, q.query.Get("phoneno"))
}

// transferEntry sends a queued call on, and takes it from an agent at whom it rings.
func (q *request) transferEntry(u *user, e *entry, c *model.Call, address string) error {
	from, to := cmp.Or(e.agent, u), q.f.book.dialled(address)
	if q.m.Phones.Deflect(c, from.device.ID, to, model.Data{}) != nil {
		return forbidden("The address can't be dialled.")
	}
	if from != u {
		q.f.book.sentOn(u, e, &model.Event{At: q.m.Now, NewDestination: to})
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
