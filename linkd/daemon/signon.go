package daemon

import (
	"context"
	"net"

	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/ivr"
	"github.com/holdline/holdline/linkd/clients/registrar"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// signOn serves the listeners through which DNs sign on: those for IVRs and for SIP phones.
type signOn struct {
	env      *environment
	serving  *serving
	failover *failover.Recorder
	activity *activity.Register
	desk     *signon.Desk // commits the sign-ons of both kinds
}

func newSignOn(env *environment, s *serving, timeline *failover.Recorder, contacts *activity.Register) *signOn {
	desk := signon.New(s, env.Config.Node.Site, env.Logger.Named("signon"))
	return &signOn{env: env, serving: s, failover: timeline, activity: contacts, desk: desk}
}

// runDesk commits sign-ons once the feature level permits it. Until then, they wait in the desk's queue.
func (s *signOn) runDesk(ctx context.Context) {
	if group.AwaitOldestLevel(ctx, s.serving) == nil {
		s.desk.Run(ctx)
	}
}

// ivrServers serve IVRs and load balancers.
func (s *signOn) ivrServers() listeners.Factory {
	c := s.env.Config
	deps := ivr.Deps{
		Node: c.Node.ID, Replica: s.serving, Role: s.serving.role(), Log: s.serving, Desk: s.desk, Known: c.Clients,
		Failover: s.failover.Last, Notices: connlimit.NewNotices(maxNotices), Activity: s.activity, Logger: s.env.Logger.Named("ivr"),
	}
	if c.SIPCheck != nil {
		deps.Phones = registrar.NewChecker(*c.SIPCheck)
	}
	return func(l *listeners.Listener, metrics prometheus.Registerer) (*listeners.Server, error) {
		o, ok := l.Options.(ivr.Options)
		if !ok {
			return nil, nil
		}
		deps.Metrics = metrics
		server, err := ivr.New(o, deps)
		if err != nil {
			return nil, err
		}
		return &listeners.Server{Serve: func(ctx context.Context) error { return server.Serve(ctx, l.Port) }, ReadTLS: server.ReadTLS}, nil
	}
}

// sipServers receive the phones' registrations.
func (s *signOn) sipServers() listeners.Factory {
	c := s.env.Config
	deps := registrar.Deps{
		Node: c.Node.ID, Desk: s.desk, State: s.serving.View, Live: s.serving.role().Live,
		Notices: connlimit.NewNotices(maxNotices), Logger: s.env.Logger.Named("sip"),
	}
	return func(l *listeners.Listener, metrics prometheus.Registerer) (_ *listeners.Server, err error) {
		o, ok := l.Options.(registrar.Options)
		if !ok {
			return nil, nil
		}
		if clusterSecret := c.Secret(); clusterSecret != nil {
			deps.Key, err = clusterSecret.ForSIP()
			if err != nil {
				return nil, err
			}
		}
		deps.Host, _, _ = net.SplitHostPort(advertisedAddress(c, l.Port))
		deps.Metrics = metrics
		server, err := registrar.New(o, l.SIP, deps)
		if err != nil {
			return nil, err
		}
		return &listeners.Server{Serve: server.Serve}, nil
	}
}
