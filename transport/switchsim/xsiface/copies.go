package xsiface

import (
	"strconv"
	"strings"
	"time"
)

// This file has the ways in which two subscriptions to one user can receive different events.

// maxDelay bounds the delay of a subscription's events with Options.LeastHelpful.
const maxDelay = 20 * time.Millisecond

// drawDelay returns the delay of a new subscription. A user's subscriptions in one set share their part of Options.Spread.
func (x *subscriptions) drawDelay(s *subscription) time.Duration {
	opt, rng := &x.f.opt, x.f.rng
	delay, isDrawn := s.set.lags[s.user]
	if opt.Spread > 0 && !isDrawn {
		delay = time.Duration(rng.Int64N(int64(opt.Spread)))
		s.set.lags[s.user] = delay
	}
	if opt.LeastHelpful {
		delay += time.Duration(rng.Int64N(int64(maxDelay)))
	}
	return delay
}

// delay sends an event after its subscription's delay. The subscription's events keep their order.
func (x *messages) delay(m *message) {
	s := m.sub
	s.delayed = append(s.delayed, m)
	x.f.s.Model.After(s.delay, func() {
		next := s.delayed[0]
		s.delayed = s.delayed[1:]
		x.enqueue(next)
	})
}

// copyFor returns one subscription's copy of an event.
func (x *messages) copyFor(s *subscription, data string) string {
	if s.delay > 0 {
		data = addTo(data, "totalHeldTime", s.delay.Milliseconds())
	}
	if strings.Contains(data, "startTime>") && x.f.hit("differ") {
		data = addTo(data, "startTime", int64(x.f.counts.Events))
	}
	return data
}

// addTo raises the number in the first element of some name.
func addTo(data, element string, amount int64) string {
	before, rest, _ := strings.Cut(data, element+">")
	digits, after, _ := strings.Cut(rest, "<")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return data
	}
	return before + element + ">" + strconv.FormatInt(n+amount, 10) + "<" + after
}

// repeatService sends the present setting of a package's service, as an ordinary event (§4.7.8, §4.7.13).
func (x *subscriptions) repeatService(s *subscription, p string) {
	name := strings.ReplaceAll(p, " ", "")
	to, on := s.user.device.Forward(forwardings[name])
	if name == "DoNotDisturb" {
		on = s.user.device.DND
	}
	x.f.messages.post(s, s.user, eventData(name+"Event", func(w *writer) {
		w.within("info", func() { feature(w, name+"Event", on, to) })
	}))
}

// repeatLostServices repeats the setting on each of a user's subscriptions to a service that has lost its last event.
// Those have no snapshot whose number would show the loss.
func (x *subscriptions) repeatLostServices(u *user) {
	for _, s := range x.about[u] {
		p := s.packages[0]
		if _, isService := forwardings[strings.ReplaceAll(p, " ", "")]; isService && s.lostLast {
			x.repeatService(s, p)
		}
	}
}
