package xsiface

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A subscription is an order of events.
type subscription struct {
	id, owner, application string
	set                    *set
	user                   *user // nil: all users
	targetType, targetID   string
	parent                 string // service provider of a group
	packages               []string
	until                  time.Time
	seq                    int
	expiry                 *model.Timer
	first                  *message      // not yet answered; with OneByOne
	behind                 []*message    // that wait until it is
	delay                  time.Duration // of each event; with LeastHelpful or Spread
	delayed                []*message
	lostLast               bool // its last event has vanished, which no later number has shown
}

// packages says which events a package has, and what kind of user has it. Only those that are simulated are here.
var packages = map[string]struct {
	has func(kind string) bool
	of  model.DeviceKind
}{
	"Basic Call":                {oneOf(basicCallEvents), model.Station},
	"Standard Call":             {oneOf(standardCallEvents), model.Station},
	"Advanced Call":             {oneOf(advancedCallEvents), model.Station},
	"Call Center Queue":         {startsWith("ACDCall", "ACDSubscription"), model.Queue},
	"Call Center Agent":         {startsWith("Agent", "ACDAgent"), model.Station},
	"Route Point Queue":         {startsWith("RoutePoint"), model.RoutePoint},
	"Do Not Disturb":            {startsWith("DoNotDisturbEvent"), model.Station},
	"Call Forwarding Always":    {startsWith("CallForwardingAlwaysEvent"), model.Station},
	"Call Forwarding Busy":      {startsWith("CallForwardingBusyEvent"), model.Station},
	"Call Forwarding No Answer": {startsWith("CallForwardingNoAnswerEvent"), model.Station},
}

const (
	basicCallEvents = `CallOriginatingEvent CallOriginatedEvent CallCollectingEvent CallReceivedEvent CallAnsweredEvent
		CallReleasedEvent CallReleasingEvent CallSubscriptionEvent CallSubscriptionResyncEvent HookStatusEvent `
	standardCallEvents = basicCallEvents + `CallHeldEvent CallRetrievedEvent CallTransferredEvent CallForwardedEvent CallUpdatedEvent
		CallBargedInEvent CallMonitoredEvent
		CallRecordingStartingEvent CallRecordingStartedEvent CallRecordingPausedEvent CallRecordingResumedEvent CallRecordingStoppedEvent
		ConferenceStartedEvent ConferenceHeldEvent ConferenceRetrievedEvent ConferenceUpdatedEvent ConferenceReleasedEvent
		ConferenceMutedEvent ConferenceUnmutedEvent `
	advancedCallEvents = standardCallEvents + "CallRedirectedEvent CallDetachedEvent"
)

func oneOf(names string) func(string) bool {
	all := strings.Fields(names)
	return func(kind string) bool { return slices.Contains(all, kind) }
}

func startsWith(prefixes ...string) func(string) bool {
	return func(kind string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(kind, p) })
	}
}

// subscriptions are all of them.
type subscriptions struct {
	f     *Face
	byID  map[string]*subscription
	about map[*user][]*subscription // by the one user that they are about, nil for all
}

// tell tells everybody who has subscribed of something that a user has.
func (x *subscriptions) tell(u *user, kind string, body func(w *writer)) {
	if len(x.about[u]) == 0 && len(x.about[nil]) == 0 {
		return
	}
	data := eventData(kind, body)
	for _, s := range slices.Concat(x.about[u], x.about[nil]) {
		if slices.ContainsFunc(s.packages, func(p string) bool { return packages[p].has(kind) }) {
			x.f.messages.post(s, u, data)
		}
	}
}

// add makes a subscription, in place of an earlier one of the same owner, target, packages and application.
func (x *subscriptions) add(s *subscription) error {
	for _, p := range s.packages {
		if packages[p].has == nil {
			return forbidden("The event package " + p + " is not available.")
		}
		if s.user != nil && (s.user.device.Kind != packages[p].of || s.lacksService()) {
			return forbidden("The user doesn't have the event package " + p + ".")
		}
	}
	for _, other := range x.about[s.user] {
		if x.replaces(s, other) {
			x.remove(other)
		}
	}
	if len(x.byID) >= x.f.opt.MaxSubscriptions || slices.ContainsFunc(s.packages, x.isFullFor(s.user)) {
		return forbidden("Too many subscriptions.")
	}
	s.id, s.owner = x.f.uuid(), x.f.opt.User
	s.delay = x.drawDelay(s)
	x.byID[s.id] = s
	x.about[s.user] = append(x.about[s.user], s)
	x.f.counts.Subscribed++
	x.grant(s)
	return nil
}

// lacksService reports whether the subscription's only package needs a service that its user does not have.
func (s *subscription) lacksService() bool {
	return s.user.notAgent && slices.Equal(s.packages, []string{"Call Center Agent"})
}

// isFullFor returns whether a user has as many subscriptions to a package as Options.MaxPerPackage allows.
func (x *subscriptions) isFullFor(u *user) func(p string) bool {
	return func(p string) bool {
		n := 0
		for _, s := range x.about[u] {
			if slices.Contains(s.packages, p) {
				n++
			}
		}
		return x.f.opt.MaxPerPackage > 0 && n >= x.f.opt.MaxPerPackage
	}
}

// replaces reports whether a new subscription ends an earlier one.
func (x *subscriptions) replaces(s, earlier *subscription) bool {
	switch {
	case earlier.targetType != s.targetType, earlier.targetID != s.targetID:
		return false
	case len(earlier.packages) > 1 && len(s.packages) > 1:
		return earlier.application == s.application || x.f.opt.LeastHelpful
	}
	return earlier.application == s.application && slices.Equal(earlier.packages, s.packages)
}

// grant gives a subscription its time anew, and sends it a snapshot.
func (x *subscriptions) grant(s *subscription) {
	d := time.Duration(x.f.opt.SubscriptionExpires) * time.Second
	s.until = x.f.s.Model.Now.Add(d)
	s.expiry.Stop()
	s.expiry = x.f.s.Model.After(d, func() {
		x.f.counts.Expired++
		u := s.user
		if u == nil {
			u = x.f.book.all[0]
		}
		x.f.messages.post(s, u, eventData("SubscriptionTerminatedEvent", func(*writer) {}))
		x.remove(s)
	})
	if s.user == nil {
		return
	}
	x.f.s.Model.After(snapshotDelay, func() {
		if x.byID[s.id] == s {
			for _, p := range s.packages {
				x.snapshot(s, p, "")
			}
		}
	})
}

func (x *subscriptions) remove(s *subscription) {
	s.expiry.Stop()
	delete(x.byID, s.id)
	x.about[s.user] = model.Without(x.about[s.user], s)
}

// removeOf removes those of a channel set.
func (x *subscriptions) removeOf(set *set) {
	for _, s := range x.sorted() {
		if s.set == set {
			x.remove(s)
		}
	}
}

func (x *subscriptions) sorted() []*subscription {
	return slices.SortedFunc(maps.Values(x.byID), func(a, b *subscription) int { return strings.Compare(a.id, b.id) })
}

// snapshotDelay is what a snapshot takes; it comes after the answer to the request that asked for it.
const snapshotDelay = 2 * time.Millisecond

// snapshot sends a subscription to one user all that a package has of them. resync is "" or what the event's name ends with
// otherwise.
func (x *subscriptions) snapshot(s *subscription, p, resync string) {
	users, kind := x.f.book.users, ""
	write := users.everything
	switch {
	case p == "Call Center Agent" && resync == "":
		kind, write = "Agent", users.agent
	case p == "Call Center Queue":
		kind = "ACD"
	case p == "Route Point Queue":
		kind = "RoutePoint"
	case strings.HasSuffix(p, " Call"):
		kind = "Call"
	case (x.f.opt.RepeatsServices || x.f.opt.LeastHelpful) && resync == "":
		x.repeatService(s, p)
		return
	default:
		return
	}
	x.f.messages.post(s, s.user, eventData(kind+"Subscription"+resync+"Event", func(w *writer) { write(w, s.user) }))
}

// resync tells the subscribers of a user, without being asked, what the user has.
func (x *subscriptions) resync(u *user, n host.Notice) {
	x.f.counts.Resyncs++
	for _, s := range x.about[u] {
		for _, p := range s.packages {
			if n == host.NoticeResync {
				x.snapshot(s, p, "Resync")
			} else if strings.HasSuffix(p, " Call") {
				x.snapshot(s, p, "")
			}
		}
	}
}

// write writes a Subscription as it is.
func (s *subscription) write(w *writer, now time.Time) {
	w.text("subscriptionId", s.id)
	w.text("subscriberId", s.owner)
	w.text("targetIdType", s.targetType)
	w.text("targetGrpParentId", s.parent)
	w.text("targetId", s.targetID)
	if len(s.packages) == 1 {
		w.text("event", s.packages[0])
	} else {
		w.within("eventPackageList", func() {
			for _, p := range s.packages {
				w.text("event", p)
			}
		})
	}
	w.text("expires", strconv.Itoa(int(s.until.Sub(now)/time.Second)))
	w.text("channelSetId", s.set.id)
	w.text("applicationId", s.application)
}
