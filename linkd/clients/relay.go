package clients

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"

	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// Relayer is a Dialect that speaks the protocol of relayed switches. Its Tell gets each device's
// own events, and its device-type monitors do not get the model's.
type Relayer interface {
	// FromSwitch sends a request or a segment of the switch.
	FromSwitch(*fsmpb.RelayedMessage)
	// LinkChanged reports that the association with the switch has ended, and its registrations with it.
	LinkChanged()
}

// ErrSetupEnded ends a connection whose client cannot be told in another way that something that it set
// up at the switch has ended.
var ErrSetupEnded = errors.New("the link has changed, and a request must be sent again")

// Relayed reports whether the client's switch is relayed.
func (c *Conn) Relayed() bool {
	sw, _ := c.View().Switch(c.l.place.Switch)
	return sw.GetRelayed()
}

// Local reports whether a device is within the listener's scope.
func (c *Conn) Local(device string) bool {
	return c.outside(auth.MayControl, auth.Object{Device: device}) == nil
}

// Backlogged reports whether so many of the client's requests wait for the switch that it should
// get without the switch what it can.
func (s *Session) Backlogged() bool { return s.requests.work >= maxRequests/4 }

// Relay sends a client's message to the switch; body travels beside the log. The dialect has
// called AllowRequest for all that the message acts on.
func (s *Session) Relay(m Command, body []byte) {
	if r := m.Ask.GetRequest(); r != nil {
		r.Secret = true
	}
	m.Work, m.secret = !m.Mute, (&secret.Secret{Body: body}).Append(nil)
	s.submit(m)
}

// receives reports whether a message of the switch is for this client. One that no session owns
// cannot be attributed to a device, and so needs the rights that Escape needs.
func (c *Conn) receives(k *fsmpb.RelayedMessage) bool {
	owners := k.Message.GetSessions()
	return c.relayer != nil && c.Session.attachment.IsActive() &&
		(slices.Contains(owners, c.Session.ID) || len(owners) == 0 && c.allowed(auth.MayControl, auth.Object{}) == nil)
}

// Secrets returns the secret values of a relayed message; nil if it has none or they are gone.
func (c *Conn) Secrets(v *fsmpb.Verbatim) []byte {
	if v.Secret == nil {
		return nil
	}
	values, _ := c.l.d.Vault.Get(v.Secret)
	if values == nil {
		c.Count.stripped.Inc()
	}
	return values
}

// secretFetch is a connection's last request to another node for secret values.
type secretFetch struct {
	last    *fsmpb.SecretRef // nil before the first request
	waiting bool             // the request is outstanding, and the feed waits for it
}

func (f *secretFetch) requested(ref *fsmpb.SecretRef) bool {
	return f.last.GetNumber() == ref.Number && f.last.GetNode() == ref.Node
}

// awaitsSecret reports whether a record must wait for secret values that another node has, and
// fetches them. The feed goes on when they have arrived or cannot be had.
func (c *Conn) awaitsSecret(r *fsm.Record) bool {
	ref := c.secretFor(r)
	if ref == nil || c.feed.secret.requested(ref) {
		return false
	}
	if _, remote := c.l.d.Vault.Get(ref); !remote {
		return false
	}
	c.feed.secret = secretFetch{last: ref, waiting: true}
	c.Task(secret.FetchLimit, func(ctx context.Context) func() {
		c.l.d.Vault.Fetch(ctx, ref)
		return func() { c.feed.secret.waiting = false }
	})
	return true
}

// secretFor is the secret of a record that goes to this client; nil if there is none.
func (c *Conn) secretFor(r *fsm.Record) *fsmpb.SecretRef {
	var v *fsmpb.Verbatim
	s := &c.Session
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Relayed:
		if v = k.Relayed.Verbatim; v.GetSecret() != nil && len(s.monitors.byDevice[k.Relayed.Device]) == 0 {
			return nil
		}
	case *fsmpb.Record_Call:
		if k.Call.Collected != nil {
			v = &fsmpb.Verbatim{Secret: k.Call.Collected}
		}
	case *fsmpb.Record_Reply:
		if k.Reply.Session == s.ID {
			v = k.Reply.GetDone().GetVerbatim()
		}
	case *fsmpb.Record_FromSwitch:
		if c.receives(k.FromSwitch) {
			v = k.FromSwitch.Verbatim
		}
	case *fsmpb.Record_Route:
		if k.Route.Session == s.ID {
			v = k.Route.Route.GetVerbatim()
		}
	case *fsmpb.Record_RouteOver:
		if k.RouteOver.Session == s.ID {
			v = k.RouteOver.Verbatim
		}
	}
	if c.relayer == nil || r.Switch != c.l.place.Switch {
		return nil
	}
	return v.GetSecret()
}
