package xsiface

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/internal/impair"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Face is the switch as BroadWorks. The switch's lock guards all of it.
type Face struct {
	impaired impair.Faults
	s        *host.Switch
	opt      Options
	rng      *rand.Rand
	counts   Counters
	losses   map[string]*host.Loss
	ruled    []*host.Rule // requests that are answered with a status

	book          book // what the users have
	subscriptions subscriptions
	channels      channels
	messages      messages
	controllers   controllers
	xsps          []*xsp
	budget        budget
}

// New makes the Xsi face of a switch. The options have their defaults.
func New(s *host.Switch, opt Options) *Face {
	f := &Face{s: s, opt: opt, rng: s.Rand(0x587369), losses: newLosses(), budget: budget{tokens: opt.Rate, spent: s.Model.Now}}
	users := newUsers(s.Model, opt.Domain)
	users.prefix = opt.UserPrefix
	f.subscriptions = subscriptions{f: f, byID: map[string]*subscription{}, about: map[*user][]*subscription{}}
	f.channels = channels{f: f, open: map[string]*channel{}, sets: map[string]*set{}}
	f.messages = messages{f: f, waiting: map[string]*message{}, answered: model.NewRing[string](answeredLimit), isAnswered: map[string]bool{}}
	f.controllers = controllers{states: map[string]string{}, tell: f.tellRoutePoints}
	f.book = book{
		listsRedirections: f.opt.Spread > 0, users: &users, tell: f.subscriptions.tell, sessions: sessions{
			tracking: map[model.CallID]string{}, began: model.NewRing[SessionTruth](model.EndedLimit),
		},
		hit: f.hit,
	}
	s.Model.Forgotten = f.forget
	if s.Model.RouteWait() > 0 {
		s.Model.Router = f.hold
	}
	for i, l := range opt.XSPs {
		f.xsps = append(f.xsps, newXSP(f, i+1, l))
	}
	return f
}

// Open lets clients connect.
func (f *Face) Open() {
	for _, x := range f.xsps {
		x.Open()
	}
}

// Close ends all XSPs.
func (f *Face) Close() {
	for _, x := range f.xsps {
		f.s.Look(x.unfreeze)
		x.server.Close()
	}
}

// Hear tells the subscribers of events.
func (f *Face) Hear(events []*model.Event) {
	for _, ev := range events {
		f.book.hear(ev)
	}
}

// forget drops a call that the switch has lost, without a word to anybody.
func (f *Face) forget(c model.CallID) {
	delete(f.book.sessions.tracking, c)
	for _, u := range f.book.all {
		u.lose(c)
	}
}

// tellRoutePoints tells the subscribers of all route points that their policy is in force, or no more.
func (f *Face) tellRoutePoints(kind, reason string) {
	for _, u := range f.book.all {
		if u.device.Kind == model.RoutePoint {
			f.subscriptions.tell(u, kind, func(w *writer) { w.text("stateChangeReason", reason) })
		}
	}
}

// uuid makes an ID as BroadWorks does.
func (f *Face) uuid() string {
	return fmt.Sprintf("%08x-%04x-4%03x-8%03x-%012x", f.rng.Uint32(), f.rng.Uint32()&0xFFFF, f.rng.Uint32()&0xFFF,
		f.rng.Uint32()&0xFFF, f.rng.Uint64()&0xFFFFFFFFFFFF)
}

// controllers are the applications that say whether they are ready to route calls. They are tied to the channel sets of
// their user: without a channel nobody is ready.
type controllers struct {
	states map[string]string
	failed bool // the route points' policy is in force
	tell   func(kind, reason string)
}

func (x *controllers) ready() bool {
	return slices.Contains(slices.Collect(maps.Values(x.states)), "ready")
}

// set notes the state of an application, "ready" or "not ready".
func (x *controllers) set(id, state string) {
	x.states[id] = state
	x.update("ExternalRequest")
}

// lose is called when there is no channel any more.
func (x *controllers) lose() {
	if x.ready() {
		clear(x.states)
		x.update("FailureDetected")
	}
}

// update tells of the route points' policy, if that has changed.
func (x *controllers) update(reason string) {
	switch failed := !x.ready(); {
	case failed == x.failed:
		return
	case failed:
		x.tell("RoutePointFailedEvent", reason)
	default:
		x.tell("RoutePointRecoveredEvent", "")
	}
	x.failed = !x.failed
}
