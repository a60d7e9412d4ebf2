package xsiface

import (
	"maps"
	"time"
)

// Truth is everything that is so at the switch at one moment, as Xsi speaks of it.
type Truth struct {
	Seq   uint64      `json:"seq"`
	Users []UserTruth `json:"users"` // those that have something
	// Sessions are the last tracking IDs that began, oldest first, of calls that are over as well.
	Sessions      []SessionTruth      `json:"sessions"`
	Sets          []SetTruth          `json:"sets"`
	Subscriptions []SubscriptionTruth `json:"subscriptions"`
	Controllers   map[string]string   `json:"controllers,omitempty"` // the states of the application controllers
	Waiting       int                 `json:"waiting"`               // events that are not answered yet
	Oldest        uint64              `json:"oldest"`                // the first of them, as Counters.Events counted it; 0 if there is none
	Delayed       int                 `json:"delayed,omitempty"`     // those of them that Options.Spread or LeastHelpful still delays
	Counters      Counters            `json:"counters"`
}

// SessionTruth is a tracking ID.
type SessionTruth struct {
	Tracking string `json:"tracking_id"`
	Call     string `json:"call"` // of the model, for which it was made
}

// UserTruth is what one user has.
type UserTruth struct {
	ID         string       `json:"id"`
	Device     string       `json:"device"`
	Server     int          `json:"server"` // application server, from 1
	Calls      []CallTruth  `json:"calls"`
	Conference []string     `json:"conference,omitempty"` // call IDs
	HookStatus string       `json:"hook_status"`
	Agent      string       `json:"agent,omitempty"`
	Entries    []EntryTruth `json:"entries,omitempty"` // of a queue or route point
	Unnoticed  bool         `json:"unnoticed,omitempty"`
}

// CallTruth is one user's part in a call.
type CallTruth struct {
	ID           string `json:"call_id"`
	Tracking     string `json:"tracking_id"`
	Call         string `json:"call"` // of the model
	State        string `json:"state"`
	Personality  string `json:"personality"`
	Far          string `json:"far"` // device
	Uncontrolled bool   `json:"uncontrolled,omitempty"`
}

// EntryTruth is a call in a queue or at a route point.
type EntryTruth struct {
	ID       string `json:"call_id"`
	Tracking string `json:"tracking_id"`
	Call     string `json:"call"` // of the model
	Agent    string `json:"agent,omitempty"`
}

// SetTruth is a channel set.
type SetTruth struct {
	ID          string         `json:"id"`
	Application string         `json:"application"`
	Channels    []ChannelTruth `json:"channels"`
	Pending     int            `json:"pending"` // events that no channel takes
}

// ChannelTruth is an open channel.
type ChannelTruth struct {
	ID       string    `json:"id"`
	XSP      int       `json:"xsp"` // from 1
	Priority int       `json:"priority"`
	Weight   int       `json:"weight"`
	Expires  time.Time `json:"expires"`
	Waiting  int       `json:"waiting"` // events that it didn't answer yet
	// LongestBeatMS is the longest time between two heartbeats, in milliseconds.
	LongestBeatMS int64 `json:"longest_beat_ms"`
}

// SubscriptionTruth is a subscription.
type SubscriptionTruth struct {
	ID          string    `json:"id"`
	Set         string    `json:"set"`
	Application string    `json:"application"`
	TargetType  string    `json:"target_type"`
	Target      string    `json:"target"`
	Packages    []string  `json:"packages"`
	Expires     time.Time `json:"expires"`
	Sequence    int       `json:"sequence"` // of the last event
}

// Counters count since the start of the switch.
type Counters struct {
	ChannelsOpened uint64 `json:"channels_opened"`
	Terminated     uint64 `json:"channels_terminated"`
	Heartbeats     uint64 `json:"heartbeats"`
	Expired        uint64 `json:"expired"` // channels and subscriptions that nobody renewed
	Subscribed     uint64 `json:"subscribed"`
	Refreshed      uint64 `json:"refreshed"`
	Events         uint64 `json:"events"`
	Delivered      uint64 `json:"delivered"`  // answered with 200
	Refused        uint64 `json:"refused"`    // answered with 500
	Unanswered     uint64 `json:"unanswered"` // in time
	Dropped        uint64 `json:"dropped"`    // given up
	Doubled        uint64 `json:"doubled"`
	Overloaded     uint64 `json:"overloaded"`   // requests answered with 503
	Injected       uint64 `json:"injected"`     // requests that the fault "answer" responded to
	Unauthorized   uint64 `json:"unauthorized"` // failed logins
	Failovers      uint64 `json:"failovers"`
	Resyncs        uint64 `json:"resyncs"` // users told without being asked
}

// Truth returns what is so at the switch now.
func (f *Face) Truth() (t Truth) {
	f.s.Locked(func() { t = f.truth() })
	return t
}

func (f *Face) truth() Truth {
	t := Truth{
		Seq: f.s.Model.Seq, Users: []UserTruth{}, Sessions: f.book.sessions.began.All(), Sets: []SetTruth{}, Subscriptions: []SubscriptionTruth{},
		Waiting: len(f.messages.waiting), Controllers: maps.Clone(f.controllers.states), Counters: f.counts,
	}
	for _, m := range f.messages.waiting {
		if t.Oldest == 0 || m.number < t.Oldest {
			t.Oldest = m.number
		}
	}
	for _, u := range f.book.all {
		if x := f.userTruth(u); len(x.Calls) > 0 || len(x.Entries) > 0 || u.agent != "" || u.unnoticed != nil {
			t.Users = append(t.Users, x)
		}
	}
	for _, s := range f.channels.sorted() {
		x := SetTruth{ID: s.id, Application: s.application, Pending: len(s.pending), Channels: []ChannelTruth{}}
		for _, c := range s.channels {
			x.Channels = append(x.Channels, ChannelTruth{
				ID: c.id, XSP: c.xsp.Number, Priority: c.priority, Weight: c.weight, Expires: c.until, Waiting: len(c.waiting),
				LongestBeatMS: c.longest.Milliseconds(),
			})
		}
		t.Sets = append(t.Sets, x)
	}
	for _, s := range f.subscriptions.sorted() {
		t.Delayed += len(s.delayed)
		t.Subscriptions = append(t.Subscriptions, SubscriptionTruth{
			ID: s.id, Set: s.set.id, Application: s.application, TargetType: s.targetType, Target: s.targetID, Packages: s.packages,
			Expires: s.until, Sequence: s.seq,
		})
	}
	return t
}

func (f *Face) userTruth(u *user) UserTruth {
	x := UserTruth{
		ID: f.book.id(u.device.ID), Device: u.device.ID, Server: u.server + 1, Calls: []CallTruth{}, HookStatus: u.hook(), Agent: u.agent,
		Unnoticed: u.unnoticed != nil,
	}
	for _, h := range u.shown() {
		x.Calls = append(x.Calls, CallTruth{
			ID: h.id, Tracking: h.tracking, Call: h.call.String(), State: h.state, Personality: h.personality, Far: h.far,
			Uncontrolled: h.uncontrolled,
		})
		if u.controls(h.call) {
			x.Conference = append(x.Conference, h.id)
		}
	}
	for _, e := range u.entries {
		t := EntryTruth{ID: e.id, Tracking: e.tracking, Call: e.call.String()}
		if e.agent != nil {
			t.Agent = e.agent.device.ID
		}
		x.Entries = append(x.Entries, t)
	}
	return x
}
