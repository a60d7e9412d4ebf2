package diagnose

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// Numbers of log records that operators of T-Servers know.
const logUnsynced = 37205 // one for each call party that was not synchronised

// LogUnsyncedParties writes log record 37205 for each party that turned out not
// to be synchronised with its switch, on the leader, until ctx ends. It first repeats the
// records that the previous leader may have committed without logging them.
func LogUnsyncedParties(ctx context.Context, r *replica.Replica, term uint64, log hclog.Logger) error {
	v := r.View()
	inherited, at := v.Feed().Last(), unloggedSince(v, term)
	for {
		changed := r.Changed()
		feed := r.View().Feed()
		err := feed.Scan(at, func(i fsm.FeedItem) bool {
			if at = i.At(); i.Unsynced() { // decoding all inherited records would slow a failover
				rec, log := i.Record(), log
				u := rec.GetUnsynced()
				if !inherited.Before(at) {
					log = log.With("inherited", true)
				}
				log.Warn("call party not synchronised", "number", logUnsynced, "switch", rec.Switch, "call", u.Call, "device", masked(r.View(), rec.Switch, u.Device),
					"held", u.Held.String(), "at_switch", u.Switch.String(), "absent", u.Absent, "names", u.Names, "stuck_call_watch", u.Audit, "position", at)
			}
			return true
		})
		if errors.Is(err, fsm.ErrCursorTooOld) {
			log.Warn("some records of unsynchronised call parties may be missing from the node log: the feed advanced too fast", "number", logUnsynced)
			at = feed.Floor()
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

const (
	// unloggedSpan is how far, in log time, a leader's node log may lag behind its newest record.
	unloggedSpan = 10 * time.Second
	// startSpan bounds the time between a leader's first entry and the start of its duties.
	startSpan = 2 * time.Second
)

// unloggedSince returns the feed position after which the leader before term may have logged
// nothing. It counts back from that leader's newest record, so the length of the election does
// not matter.
func unloggedSince(v *fsm.State, term uint64) fsm.Position {
	end := v.TimeMS() + 1
	if v.Term() >= term { // the newest records may be this leader's own
		end -= startSpan.Milliseconds()
	}
	at, newest := olderThan(v.Feed(), end)
	if newest != 0 {
		at, _ = olderThan(v.Feed(), newest-unloggedSpan.Milliseconds())
	}
	return at
}

// olderThan returns the position after the last record from before a log time, and that record's
// time, or 0 if there is none. It bisects, because decoding the whole feed would delay a failover.
func olderThan(feed *fsm.Feed, ms int64) (at fsm.Position, newest int64) {
	at = feed.Floor()
	for low, high := at.Index, feed.Last().Index; low < high; {
		middle := low + (high-low)/2
		var next *fsm.Record
		_ = feed.After(fsm.Position{Index: middle, Offset: math.MaxUint32}, func(r *fsm.Record) bool { // not below the floor
			next = r
			return false
		})
		if next == nil || next.TimeMs >= ms {
			high = middle
			continue
		}
		low, newest = next.Position.GetIndex(), next.TimeMs
		at = fsm.Position{Index: low, Offset: math.MaxUint32}
	}
	return at, newest
}

// masked returns a device for the node log, which gets only the end of an external number.
func masked(v *fsm.State, sw, device string) string {
	return trace.Mask{Own: func(id string) string {
		if d, ok := v.Device(sw, id); ok && d.Provisioned {
			return id
		}
		return ""
	}}.Device(device)
}
