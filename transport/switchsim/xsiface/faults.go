package xsiface

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// newLosses are the standing faults that hit the next few of something, or a share.
func newLosses() map[string]*host.Loss {
	return map[string]*host.Loss{
		"losenumbers": {}, // events that vanish, with their numbers
		"double":      {}, // events that come twice
		"differ":      {}, // copies of call events whose start time differs from that of other subscriptions
		"loseacks":    {}, // responses that go astray
		"farfirst":    {}, // transfers that the far ends are told of first
		"renumber":    {}, // transfers that give the call a new tracking ID
		"nohold":      {}, // requests that would put the active call on hold, and don't
	}
}

// hit decides whether a fault hits now.
func (f *Face) hit(kind string) bool { return f.losses[kind].Hits(f.rng) }

// reasons are those of ChannelTerminatedEvent.
var reasons = []string{"DuplicateChannelSet", "UserDeleted", "NonResponsiveChannel", "ExplicitDelete", "Expired", "UnknownChannel"}

// Cause causes a fault of XSPs, channels, subscriptions, requests or application servers.
func (f *Face) Cause(x host.Fault) (known bool, err error) {
	if done, err := f.impaired.Cause(x, f.s.Model.Now); done {
		return true, err
	}
	if f.losses[x.Kind] != nil {
		l, err := x.Loss()
		if err == nil {
			f.losses[x.Kind] = &l
		}
		return true, err
	}
	notice := x.Notice
	if notice == "" {
		notice = host.NoticeResync
	}
	switch x.Kind {
	case "crash":
		f.on(host.Fault{}, func(p *xsp) {
			p.dropAll()
			p.Refuse(x.Duration())
		})
	case "drop":
		f.on(x, (*xsp).dropAll)
	case "refuse":
		f.on(x, func(p *xsp) { p.Refuse(x.Duration()) })
	case "hang":
		f.on(x, func(p *xsp) { p.freeze(x.Duration()) })
	case "detach":
		f.detach(x)
	case "blackhole":
		f.on(x, func(p *xsp) { p.freeze(0) })
	case "clear":
		f.losses, f.ruled = newLosses(), nil
		f.on(host.Fault{}, func(p *xsp) {
			p.detached = time.Time{}
			p.unfreeze()
			p.Allow()
		})
	case "failover":
		return true, f.failover(x, notice)
	case "resync":
		for _, u := range f.book.all {
			if x.Device == "" || u.device.ID == x.Device {
				f.subscriptions.resync(u, notice)
				f.subscriptions.repeatLostServices(u)
			}
		}
	case "silence": // heartbeats are still answered
		for _, c := range f.channels.of(x) {
			c.mute = true
		}
	case "answer":
		return true, f.answerWith(x)
	case "token":
		if x.Token == "" {
			return true, errors.New("rotate the token: token is empty, want the new one")
		}
		f.opt.Token = x.Token
	case "password":
		f.opt.Password = x.Token
	case "terminate":
		if !slices.Contains(reasons, x.Reason) {
			return true, fmt.Errorf("terminate channels: unknown reason %q, want one of %q", x.Reason, reasons)
		}
		for _, c := range f.channels.of(x) {
			f.channels.terminate(c, x.Reason)
		}
	case "forgetset":
		f.forgetSets(x.Alive)
	case "forgetsubscription":
		for i, s := range f.subscriptions.sorted() {
			ofPackage := len(x.Services) == 0 || slices.Contains(x.Services, s.packages[0])
			if ofPackage && (x.Count <= 0 || i < x.Count) && (x.Device == "" || s.user != nil && s.user.device.ID == x.Device) {
				f.subscriptions.remove(s)
			}
		}
	case "subscriptionlimit":
		f.opt.MaxSubscriptions = x.Count
	case "ratelimit":
		f.opt.Rate = float64(x.Count)
	case "notagent":
		for _, u := range f.book.all {
			u.notAgent = u.notAgent || u.device.ID == x.Device
		}
	case "cut":
		if !x.Cut.Valid() {
			return true, fmt.Errorf("cut the stream: %q is not one of whole, anywhere", x.Cut)
		}
		f.opt.Cut = x.Cut
	default:
		return false, nil
	}
	return true, nil
}

// on does something with the XSPs that a fault is about.
func (f *Face) on(x host.Fault, do func(p *xsp)) {
	for _, p := range f.xsps {
		if x.About(p.Number) {
			do(p)
		}
	}
}

// detach separates XSPs from the application servers, which stop using their channels. An XSP still
// accepts heartbeats, and refuses all else.
func (f *Face) detach(x host.Fault) {
	f.on(x, func(p *xsp) { p.detached = f.s.Model.Now.Add(x.Duration()) })
	lost := f.channels.of(x)
	for _, c := range lost {
		c.set.channels = model.Without(c.set.channels, c)
		c.mute = true
	}
	for _, c := range lost {
		f.channels.redeliver(c)
	}
	f.s.Model.After(x.Duration(), func() {
		for _, c := range lost {
			f.channels.close(c)
		}
	})
}

// answerWith answers requests with a status instead of what they ask for.
func (f *Face) answerWith(x host.Fault) error {
	if x.HTTPStatus == 0 {
		f.ruled = nil
		return nil
	}
	if x.HTTPStatus < 300 || x.HTTPStatus > 599 {
		return fmt.Errorf(`inject fault "answer": status is %d, want 300 to 599, or 0 to clear it`, x.HTTPStatus)
	}
	x.Device = ""
	f.ruled = append(f.ruled, host.NewRule(x, f.s.Model.Now))
	return nil
}

// forgetSets lets channel sets vanish, with their subscriptions; the streams stay open for nothing. If the channels stay
// alive, their heartbeats are answered as before.
func (f *Face) forgetSets(alive bool) {
	for _, s := range f.channels.sorted() {
		for _, c := range s.channels {
			if !alive {
				c.mute = true
				delete(f.channels.open, c.id)
			}
		}
		delete(f.channels.sets, s.id)
		f.subscriptions.removeOf(s)
	}
}

// noticeTime is the mean time until an application server notices what it doesn't know of a user.
const noticeTime = time.Second

// failover stops one application server, from 1, without grace: the one that takes over doesn't know the calls of its users.
// They are lost but for a share that is kept; of those another share can be seen and not controlled. The new server notices
// what a user has lost when it next has to do with them, and says so then, unless that is because of a new call.
func (f *Face) failover(x host.Fault, notice host.Notice) error {
	if x.Server < 1 || x.Server > 2 {
		return fmt.Errorf("stop an application server: server is %d, want 1 or 2", x.Server)
	}
	if !slices.Contains([]host.Notice{host.NoticeResync, host.NoticeUnsolicited, host.NoticeNone}, notice) {
		return fmt.Errorf("stop an application server: notice is %q, want resync, unsolicited or none", notice)
	}
	if x.Percent < 0 || x.Percent > 100 || x.Uncontrolled < 0 || x.Uncontrolled > 100 {
		return fmt.Errorf("stop an application server: percent is %g and uncontrolled %g, want 0 to 100", x.Percent, x.Uncontrolled)
	}
	dead := x.Server - 1
	for _, c := range f.s.Model.Calls.All() {
		switch {
		case !f.knows(dead, c.ID):
		case f.rng.Float64()*100 >= x.Percent:
			f.s.Model.Calls.Forget(c)
		case f.rng.Float64()*100 < x.Uncontrolled:
			f.loseControl(c.ID)
		}
	}
	for _, u := range f.book.all {
		if u.server != dead {
			continue
		}
		u.server = 1 - dead
		for _, s := range f.subscriptions.about[u] {
			s.seq = 0 // the new server counts anew
		}
		if notice != host.NoticeNone {
			u.notice()
			u.unnoticed = f.s.Model.After(time.Duration(float64(noticeTime)*(0.5+f.rng.Float64())), func() {
				u.unnoticed = nil
				f.subscriptions.resync(u, notice)
			})
		}
	}
	f.counts.Failovers++
	return nil
}

// knows reports whether an application server has a user in a call.
func (f *Face) knows(server int, c model.CallID) bool {
	return slices.ContainsFunc(f.book.all, func(u *user) bool {
		return u.server == server && (len(u.in(c)) > 0 || u.entry(c) != nil)
	})
}

func (f *Face) loseControl(c model.CallID) {
	for _, u := range f.book.all {
		for _, h := range u.in(c) {
			h.uncontrolled = true
		}
	}
}
