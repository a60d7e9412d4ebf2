package broadworks

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// The specification does not say whether a subscription reports the present settings of do not disturb and
// forwarding. So each is queried, behind all other work, when its user is first subscribed and after each gap. An
// event overrides the response, which may be older. A new leader does not query again, because the response could
// overtake events that are still to be redelivered.

// userService is one service of one device.
type userService struct {
	device string
	name   xsi.ServiceName
}

// services queries the users' settings.
type services struct {
	*link
	// queued has the services whose query for a gap has yet to start. It needs the connection's event lock.
	queued map[userService]bool
}

func newServices(l *link) *services { return &services{link: l, queued: make(map[userService]bool)} }

// of yields the packages of a device that report a service.
func (s *services) of(device string) iter.Seq2[xsi.Package, userService] {
	return func(yield func(xsi.Package, userService) bool) {
		for _, p := range s.users.Packages(device) {
			if name, ok := xsiviews.ServiceOf(p); ok && !yield(p, userService{device, name}) {
				return
			}
		}
	}
}

// query finds a device's unknown settings, in the background.
func (s *services) query(device string) {
	for _, u := range s.of(device) {
		s.queryLater(u)
	}
}

// requery is query after a gap. It skips the queries that are still queued, and must be called with the event lock
// held.
func (s *services) requery(device string) {
	for _, u := range s.of(device) {
		if !s.queued[u] {
			s.queued[u] = true
			s.queryLater(u)
		}
	}
}

func (s *services) queryLater(u userService) {
	dropped := func(error) { delete(s.queued, u) }
	s.conn.AfterBackOff(driver.PriorityIdle, xsp.ForQuerying, func(ctx context.Context) { s.queryNow(ctx, u) }, dropped)
}

func (s *services) queryNow(ctx context.Context, u userService) {
	var known bool
	s.conn.WithEventLock(func() {
		delete(s.queued, u)
		known = s.views.KnowsService(u.device, u.name)
	})
	if known {
		return
	}
	began := time.Now()
	setting, err := s.userAt(u.device).Service(ctx, u.name)
	s.conn.Observe(began, err)
	switch {
	case err == nil:
		s.conn.WithEventLock(func() { s.report(u, setting) })
	case errors.Is(err, xsi.ErrOverload) && s.subs.HasMonitor(u.device):
		s.queryLater(u)
	case ctx.Err() == nil && !xsp.Refused(err): // a user without the service has it off
		s.conn.Log.Info("cannot query a user service: its state is unknown until it changes", "device", u.device, "service", u.name, "error", err)
	}
}

// report proposes a queried setting, unless an event has overtaken it. The caller must hold the event lock.
func (s *services) report(u userService, setting *xsi.Service) {
	if !s.views.KnowsService(u.device, u.name) && s.subs.HasMonitor(u.device) {
		s.emit(s.views.MapService(u.device, u.name, setting)...)
	}
}
