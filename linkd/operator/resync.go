package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Resync implements the call of this name: it asks for it, unless it is only to
// be followed, and reports until nothing waits for a snapshot. Without a switch it
// is about all of them.
func (s *Service) Resync(ctx context.Context, req *connect.Request[apipb.ResyncRequest], out *connect.ServerStream[apipb.ResyncProgress]) error {
	q := req.Msg
	v := s.o.Replica.View()
	var runs []*resync
	for sw := range v.Switches() {
		if q.Switch == "" || q.Switch == sw.Name {
			runs = append(runs, &resync{sw: sw.Name, device: q.Device, at: v.Feed().Last()})
		}
	}
	if q.Switch != "" && len(runs) == 0 {
		return connect.NewError(connect.CodeNotFound, fmt.Errorf("switch %q is not configured", q.Switch))
	}
	if q.FollowOnly {
		runs = slices.DeleteFunc(runs, func(r *resync) bool { return r.waiting(v) == 0 })
	} else {
		for _, r := range runs {
			if err := s.request(ctx, v, r); err != nil {
				return err
			}
		}
	}
	return s.follow(ctx, runs, out.Send)
}

// request puts the resync into the log, and waits until this node's own copy has
// it: only then can it be followed.
func (s *Service) request(ctx context.Context, v *fsm.State, r *resync) error {
	asked := r.requests(v)
	r.total = r.concerned(v)
	if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: r.sw, Device: r.device, By: "operator"}}}); err != nil {
		return connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("resync %s %s: %w", r.sw, r.device, err))
	}
	wait, cancel := context.WithTimeout(ctx, ask)
	defer cancel()
	if _, err := s.o.Replica.WaitFor(wait, func(v *fsm.State) bool { return r.requests(v) > asked }); err != nil && ctx.Err() != nil {
		return err
	}
	return nil
}

// follow reports on each switch until none of its devices waits.
func (s *Service) follow(ctx context.Context, runs []*resync, send func(*apipb.ResyncProgress) error) error {
	for {
		changed := s.o.Replica.Changed()
		var unfinished []*resync
		for _, r := range runs {
			p := r.progress(s.o.Replica.View())
			if err := send(p); err != nil {
				return err
			}
			if !p.Finished {
				unfinished = append(unfinished, r)
			}
		}
		if len(unfinished) == 0 {
			return nil
		}
		runs = unfinished
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// resync is what one reader has seen of the resync of one switch.
type resync struct {
	sw, device               string
	at                       fsm.Position // the feed is read up to here
	total                    uint64
	cleared, found, unsynced uint64
}

func (r *resync) about(v *fsm.State, device string) bool {
	return r.device == "" || device == v.DeviceID(r.sw, r.device)
}

// concerned counts the devices that a resync checks. The waiting ones cannot show that number, because
// a fast switch responds before they are first counted.
func (r *resync) concerned(v *fsm.State) (n uint64) {
	for d := range v.Devices(r.sw) {
		if r.about(v, d.Id) && (v.Reported(d) || v.Wanted(d)) {
			n++
		}
	}
	return n
}

// requests counts the resyncs that were asked for the devices concerned.
func (r *resync) requests(v *fsm.State) (n uint64) {
	for d := range v.Devices(r.sw) {
		if r.about(v, d.Id) {
			n += d.Resync
		}
	}
	return n
}

// waiting counts the devices that wait for a snapshot, or for the monitor that comes
// before it: without that nothing can be said of them.
func (r *resync) waiting(v *fsm.State) (n uint64) {
	for d := range v.Unverified(r.sw) {
		if r.about(v, d.Id) {
			n++
		}
	}
	for d := range v.Unwatched(r.sw) {
		if v.Wanted(d) && r.about(v, d.Id) { // else it is to be released
			n++
		}
	}
	return n
}

func (r *resync) progress(v *fsm.State) *apipb.ResyncProgress {
	waiting := r.waiting(v)
	r.total = max(r.total, waiting)
	r.read(v)
	p := &apipb.ResyncProgress{
		Switch: r.sw, Total: r.total, Done: r.total - waiting, Finished: waiting == 0,
		Cleared: r.cleared, Found: r.found, Unsynced: r.unsynced,
		Unheard: status.Unheard(v, r.sw, func(d string) bool { return r.about(v, d) }),
	}
	if sw, ok := v.Switch(r.sw); ok && !sw.LinkUp {
		p.Error = "no link to the switch is up: the resync continues when one is"
	}
	return p
}

// read counts what the feed tells of the resync: each party that was put right, and
// each device that could not be compared.
func (r *resync) read(v *fsm.State) {
	err := v.Feed().After(r.at, func(rec *fsm.Record) bool {
		r.at = fsm.PositionOf(rec.Position)
		if rec.Switch != r.sw {
			return true
		}
		switch u, st := rec.GetUnsynced(), rec.GetStatus(); {
		case u != nil && r.about(v, u.Device) && u.Absent:
			r.cleared++
		case u != nil && r.about(v, u.Device):
			r.found++
		case st.GetDevice() != "" && r.about(v, st.Device):
			r.unsynced++
		}
		return true
	})
	if errors.Is(err, fsm.ErrCursorTooOld) {
		r.at = v.Feed().Floor()
	}
}
