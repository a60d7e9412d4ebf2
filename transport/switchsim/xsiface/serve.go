package xsiface

import (
	"cmp"
	"slices"
	"strconv"
)

// Services of channels, subscriptions and application controllers.

func serveOpenChannel(q *request) error {
	n, err := q.document("Channel")
	if err != nil {
		return err
	}
	set := n.Value("channelSetId")
	if set == "" || len(set) > 256 {
		return q.bad("a channel needs a channelSetId of at most 256 characters", "Channel set ID is missing.")
	}
	c := &channel{xsp: q.x, priority: q.positive(n, "priority", 1), weight: q.positive(n, "weight", 50), cut: q.cut}
	if err := q.f.channels.add(c, set, n.Value("applicationId")); err != nil {
		return err
	}
	q.log.Made = c.id
	q.granted("Channel", "channelId", c.id, q.f.opt.ChannelExpires)
	q.reply.channel = c
	q.m.After(snapshotDelay, func() { q.f.messages.unpark(c.set) })
	return nil
}

// granted answers with how long something is granted, in seconds.
func (q *request) granted(root, element, id string, expires int) {
	q.say(root, func(w *writer) {
		w.text(element, id)
		w.text("expires", strconv.Itoa(expires))
	})
}

// withChannel makes a service of what is done with a channel. Only the XSP that holds it knows it.
func withChannel(do func(q *request, c *channel) error) service {
	return func(q *request) error {
		c := q.f.channels.open[q.path[1]]
		if c != nil && c.xsp != q.x {
			q.violates("the channel is at XSP " + strconv.Itoa(c.xsp.Number))
			c = nil
		}
		if c == nil {
			return errNoChannel
		}
		return do(q, c)
	}
}

func serveHeartbeat(q *request, c *channel) error {
	if len(q.body) > 0 {
		q.violates("a heartbeat must not have a body")
	}
	q.f.channels.beat(c)
	return nil
}

func serveRefreshChannel(q *request, c *channel) error {
	if _, err := q.document("Channel"); err != nil {
		return err
	}
	q.f.channels.extend(c)
	q.granted("Channel", "channelId", c.id, q.f.opt.ChannelExpires)
	return nil
}

func serveDeleteChannel(q *request, c *channel) error {
	q.m.After(snapshotDelay, func() { q.f.channels.terminate(c, "ExplicitDelete") })
	return nil
}

func serveEventResponse(q *request) error {
	n, err := q.document("EventResponse")
	if err != nil {
		return err
	}
	status, err := strconv.Atoi(n.Value("statusCode"))
	if err != nil || !slices.Contains([]int{200, 400, 404, 481, 500}, status) || n.Value("eventID") == "" || n.Value("reason") == "" {
		return q.bad("a response needs an eventID, a statusCode of 200, 400, 404, 481 or 500, and a reason", "Invalid response.")
	}
	return q.f.messages.respond(q.x, n.Value("eventID"), status)
}

func serveChannelSet(q *request) error {
	set := q.f.channels.sets[q.path[1]]
	if set == nil {
		return errNoSet
	}
	q.say("ChannelSet", func(w *writer) {
		for _, c := range set.channels {
			if q.f.opt.ListsLeading && c.priority != 1 {
				continue
			}
			w.within("channel", func() {
				w.text("channelId", c.id)
				w.text("channelSetId", set.id)
				w.text("priority", strconv.Itoa(c.priority))
				w.text("weight", strconv.Itoa(c.weight))
				w.text("expires", strconv.Itoa(int(c.until.Sub(q.m.Now).Seconds())))
			})
		}
	})
	return nil
}

func serveSubscribe(q *request) error {
	n, err := q.document("Subscription")
	if err != nil {
		return err
	}
	s := &subscription{application: n.Value("applicationId"), set: q.f.channels.sets[n.Value("channelSetId")]}
	if err := q.target(s); err != nil {
		return err
	}
	q.log.Devices = []string{s.targetID}
	if e := n.Value("event"); e != "" {
		s.packages = []string{e}
	} else if list := n.Get("eventPackageList"); list != nil {
		if q.f.opt.Release < 23 {
			return badRequest("The element eventPackageList is not known.")
		}
		for _, e := range list.Children {
			s.packages = append(s.packages, e.Value())
		}
	}
	switch {
	case len(s.packages) == 0:
		return q.bad("a subscription needs an event package", "Event package is missing.")
	case n.Has("httpContact"):
		return forbidden("HTTP contacts are not available.")
	case s.set == nil:
		return errNoSet
	}
	if err := q.f.subscriptions.add(s); err != nil {
		return err
	}
	q.log.Made = s.id
	q.granted("Subscription", "subscriptionId", s.id, q.f.opt.SubscriptionExpires)
	return nil
}

// target finds out whom a subscription is about.
func (q *request) target(s *subscription) error {
	p := q.path
	switch {
	case p[0] == "system":
		s.targetType = "System"
	case p[0] == "user" || p[0] == "User":
		if s.user = q.f.book.named(p[1]); s.user == nil {
			return errNoUser
		}
		s.targetType, s.targetID = "User", p[1]
	case p[1] != q.f.opt.Provider:
		return notFound("Service provider not found.")
	case len(p) == 2:
		s.targetType, s.targetID = "ServiceProvider", p[1]
	case p[3] != q.f.opt.Group:
		return notFound("Group not found.")
	default:
		s.targetType, s.targetID, s.parent = "Group", p[3], p[1]
	}
	return nil
}

// withSubscription makes a service of what is done with a subscription.
func withSubscription(do func(q *request, s *subscription) error) service {
	return func(q *request) error {
		s := q.f.subscriptions.byID[q.path[1]]
		if s == nil {
			return errNoSubscription
		}
		q.log.Devices = []string{s.targetID}
		return do(q, s)
	}
}

func serveSubscription(q *request, s *subscription) error {
	q.say("Subscription", func(w *writer) { s.write(w, q.m.Now) })
	return nil
}

// serveRefresh grants more time and sends a fresh snapshot.
func serveRefresh(q *request, s *subscription) error {
	if _, err := q.document("Subscription"); err != nil {
		return err
	}
	q.f.counts.Refreshed++
	q.f.subscriptions.grant(s)
	q.granted("Subscription", "subscriptionId", s.id, q.f.opt.SubscriptionExpires)
	return nil
}

func serveUnsubscribe(q *request, s *subscription) error {
	q.f.subscriptions.remove(s)
	return nil
}

func serveSubscriptions(q *request) error {
	want := q.query.Get
	kind := want("targetEntityType")
	if kind == "Group" && want("targetGrpParentId") == "" {
		return badRequest("targetGrpParentId is missing.")
	}
	if kind == "" && want("targetId") != "" {
		kind = "User"
	}
	fits := func(asked, is string) bool { return asked == "" || asked == is }
	q.say("SubscriptionList", func(w *writer) {
		for _, s := range q.f.subscriptions.sorted() {
			if fits(want("subscriberId"), s.owner) && fits(want("targetId"), s.targetID) && fits(want("extAppId"), s.application) &&
				fits(kind, s.targetType) && fits(want("targetGrpParentId"), s.parent) &&
				(want("event") == "" || slices.Contains(s.packages, want("event"))) {
				w.within("subscription", func() { s.write(w, q.m.Now) })
			}
		}
	})
	return nil
}

func serveVersions(q *request) error {
	q.say("Versions", func(w *writer) {
		w.within("commands", func() { w.text("baseline", "23.0") })
		w.within("eventPackages", func() { w.text("baseline", "23.0") })
	})
	return nil
}

// serveController tells whether an application is ready to route calls.
func serveController(q *request) error {
	state := cmp.Or(q.f.controllers.states[q.path[4]], "not ready")
	q.say("ApplicationController", func(w *writer) { w.text("state", state) })
	return nil
}

func serveSetController(q *request) error {
	n, err := q.document("ApplicationController")
	if err != nil {
		return err
	}
	state := n.Value("state")
	switch {
	case state != "ready" && state != "not ready":
		return q.bad("unknown state "+state, "Invalid state.")
	case state == "ready" && len(q.f.channels.open) == 0:
		return forbidden("The channel set is empty.")
	}
	q.f.controllers.set(q.path[4], state)
	return nil
}
