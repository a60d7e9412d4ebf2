package xsiface

import (
	"cmp"
	"errors"
	"net"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Options say how the switch speaks Xsi, as BroadWorks does. The zero value of each field means its default.
type Options struct {
	// XSPs are the listeners of the HTTP servers that clients connect to; none means that Xsi isn't spoken.
	XSPs []net.Listener
	// Relisten opens the port of an XSP, from 0, again after a fault that refused connections. Without it such an XSP accepts
	// and closes at once.
	Relisten func(xsp int) (net.Listener, error)
	// Domain is what follows a device's number in a user ID. Default "pbx.example".
	Domain string
	// UserPrefix precedes the number in user IDs, as in Desk_1000@pbx.example. Default none.
	UserPrefix string
	// Provider and Group are the service provider and the group that all users are in. Default "provider" and "group".
	Provider, Group string
	// User and Password are whom Basic authentication lets in. Default "ctiadmin@pbx.example" and "secret".
	User, Password string
	// Token is what Bearer authentication lets in, as User. Default "token".
	Token string
	// EventTimeout is the time without a heartbeat after which a stream ends. Default 30 s.
	EventTimeout time.Duration
	// AckTimeout is how long an event waits for its response. Default 10 s.
	AckTimeout time.Duration
	// Hold is how long an event is kept that no channel of its set takes. Default 30 s. What BroadWorks does isn't known.
	Hold time.Duration
	// ChannelExpires and SubscriptionExpires are granted, in seconds, whatever was asked. Default 86400, as a live server
	// does.
	ChannelExpires, SubscriptionExpires int
	// MaxChannels limits the channels of one set. Default 8.
	MaxChannels int
	// MaxSubscriptions limits the subscriptions of one user. Default 200000.
	MaxSubscriptions int
	// MaxPerPackage limits the subscriptions to one target and package, as an Xsi policy profile does. 0 means no limit.
	MaxPerPackage int
	// Rate limits the requests per second, heartbeats and responses apart; those above it are answered with 503. 0 means no
	// limit.
	Rate float64
	// OneByOne sends an event of a subscription once the one before it is answered, so that a late answer holds up the
	// others. How BroadWorks keeps a user's events in order isn't known.
	OneByOne bool
	// DropsRefused drops an event that a channel refuses with 500, instead of offering it to the next.
	DropsRefused bool
	// RepeatsServices has a new or refreshed subscription repeat the events of do not disturb and forwarding.
	RepeatsServices bool
	// LeastHelpful makes the least helpful server that the specification allows:
	//
	//   - It ignores the priorities of channels.
	//   - It sends each event once, and drops it if it is refused, is not acknowledged or finds no channel.
	//   - Each subscription has its own delay of up to 20 ms, and its own totalHeldTime.
	//   - A new or refreshed subscription repeats the events of do not disturb and forwarding.
	//   - A list of packages replaces the login's earlier list for that user, even one of another application.
	LeastHelpful bool
	// Spread delays each user's events by a time of its own, up to this one. Each channel set has other delays. BroadWorks
	// promises no order between users. A diverted call then lists its redirection, which alone shows that order. Default 0.
	Spread time.Duration
	// ListsLeading has a set's list name only the channels of the first priority. What BroadWorks lists isn't known.
	ListsLeading bool
	// Release is the major release. Before 23 a subscription has one event package. Default 24.
	Release int
	// Cut says how events are cut into chunks. Default host.CutWhole.
	Cut host.Cut
}

// SetDefaults fills in what was left out. The error says everything that is wrong with the rest, a line each.
func (o *Options) SetDefaults() error {
	o.Domain, o.Provider, o.Group = cmp.Or(o.Domain, "pbx.example"), cmp.Or(o.Provider, "provider"), cmp.Or(o.Group, "group")
	o.User, o.Password, o.Token = cmp.Or(o.User, "ctiadmin@"+o.Domain), cmp.Or(o.Password, "secret"), cmp.Or(o.Token, "token")
	o.EventTimeout, o.AckTimeout = cmp.Or(o.EventTimeout, 30*time.Second), cmp.Or(o.AckTimeout, 10*time.Second)
	o.Hold, o.Cut = cmp.Or(o.Hold, 30*time.Second), cmp.Or(o.Cut, host.CutWhole)
	o.ChannelExpires, o.SubscriptionExpires = cmp.Or(o.ChannelExpires, 86400), cmp.Or(o.SubscriptionExpires, 86400)
	o.MaxChannels, o.MaxSubscriptions = cmp.Or(o.MaxChannels, 8), cmp.Or(o.MaxSubscriptions, 200000)
	o.Release = cmp.Or(o.Release, 24)
	return errors.Join(
		model.BadIf(o.Release < 0, "xsi release is %d, want a major release such as 22", o.Release),
		model.BadIf(o.MaxSubscriptions < 0, "xsi limit on subscriptions is %d, want 1 or more", o.MaxSubscriptions),
		model.BadIf(o.Rate < 0, "xsi rate is %g, want 0 or more requests per second", o.Rate),
		model.BadIf(o.Spread < 0, "xsi spread is %v, want 0 or more", o.Spread),
		model.BadIf(!o.Cut.Valid(), "cut is %q, want whole or anywhere", o.Cut),
	)
}
