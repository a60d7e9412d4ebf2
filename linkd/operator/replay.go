package operator

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

// feedTimeAfter returns the wall time of the record that follows a position, or 0.
func feedTimeAfter(feed *fsm.Feed, at fsm.Position) (ms int64) {
	_ = feed.After(at, func(x *fsm.Record) bool {
		ms = fsm.RecordWallMS(x)
		return false
	})
	return ms
}

// feedBefore returns a position that precedes the records from a wall time on.
func feedBefore(feed *fsm.Feed, ms int64) fsm.Position {
	floor := feed.Floor()
	earlier := sort.Search(int(feed.Last().Index-floor.Index), func(i int) bool {
		return feedTimeAfter(feed, fsm.Position{Index: floor.Index + 1 + uint64(i)}) >= ms
	})
	if earlier == 0 {
		return floor
	}
	return fsm.Position{Index: floor.Index + uint64(earlier)}
}

// replayScope is the part of the feed that a replay reads.
type replayScope struct {
	fromMS, toMS int64           // wall times
	only         map[uint64]bool // calls that a journal has; nil: all calls are built
	switches     []string        // of those calls
	skipsAgents  bool
}

// scopeOf returns the scope that adds links and details to some records of the journals.
func scopeOf(records []*fsmpb.CallRecord) replayScope {
	s := replayScope{fromMS: math.MaxInt64, only: make(map[uint64]bool), skipsAgents: true}
	for _, c := range records {
		if fsm.Restored(c.Id) { // the feed has no record of it
			continue
		}
		s.fromMS, s.toMS, s.only[c.Id] = min(s.fromMS, c.BeganMs), max(s.toMS, c.ChangedMs), true
		if !slices.Contains(s.switches, c.Switch) {
			s.switches = append(s.switches, c.Switch)
		}
		s.skipsAgents = s.skipsAgents && c.FirstEvent != 0 // see endedCall.summarise
	}
	return s
}

// needs reports whether a record can change or end the replay of a switch, or of all if sw is empty.
func (s replayScope) needs(i fsm.FeedItem, sw string) bool {
	if i.ReplyTo() != 0 || s.only != nil && !slices.ContainsFunc(s.switches, i.Of) {
		return false // even its heading is not needed
	}
	switch h := i.Heading(); {
	case h.Kind == fsm.CallRecord && h.WallMS > s.toMS:
		return true
	case sw != "" && !i.Of(sw), h.Kind == fsm.RelayedRecord, h.Kind == fsm.ReplyRecord:
		return false
	case h.Kind == fsm.AgentRecord:
		return !s.skipsAgents
	case h.Kind == fsm.OtherRecord, s.only == nil:
		return true
	default:
		return s.only[h.Calls[0]] || s.only[h.Calls[1]] || s.only[h.Calls[2]]
	}
}

// replay builds the calls that the feed has records of within a scope, ended or not. It sets r.Events.
func (s *Service) replay(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest, r *apipb.CallHistoryResponse, scope replayScope) (map[uint64]*endedCall, error) {
	calls, agents, records := make(map[uint64]*endedCall), make(agentLog), fsm.NewCallHistory(v)
	if scope.only != nil && len(scope.only) == 0 {
		return calls, nil
	}
	needed := func(i fsm.FeedItem) bool { return scope.needs(i, q.Switch) }
	_, err := s.readFeed(ctx, v.Feed(), feedBefore(v.Feed(), scope.fromMS), needed, func(x *fsm.Record) bool {
		if x.GetCall() != nil && fsm.RecordWallMS(x) > scope.toMS {
			return false
		}
		if q.Switch != "" && x.Switch != q.Switch || x.Erased {
			return true
		}
		records.Add(x)
		if a := x.GetAgent(); a != nil {
			agents.changed(x.Switch, a)
		}
		mask, c := s.mask(v, x.Switch, q.Numbers), cmp.Or(x.GetCall(), x.GetUnmonitored())
		for _, id := range slices.Compact([]uint64{cmp.Or(c.GetCall(), x.GetRenamed().GetCall()), c.GetSecondaryCall()}) {
			if id == 0 || q.Id != 0 && q.Id != id {
				continue
			}
			e := calls[id]
			if e == nil {
				e = &endedCall{EndedCall: &apipb.EndedCall{Id: id, Switch: x.Switch}}
				calls[id] = e
			}
			if c.GetType() == fsmpb.EventType_ESTABLISHED {
				agents.answered(e, c.Device)
			}
			e.happened(x, mask)
		}
		if q.Id != 0 {
			if e := watchEvent(x); e.Call == q.Id || wanted(&apipb.WatchRequest{Call: q.Id}, x) {
				e.Device = mask.Device(e.Device)
				addParties(e, c, mask)
				r.Events = append(r.Events, e)
			}
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	agents.finish(v)
	for id, e := range calls {
		if c := records.Ended(id); c != nil {
			e.summarise(c, s.mask(v, e.Switch, q.Numbers))
		}
	}
	return calls, nil
}
