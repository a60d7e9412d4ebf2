package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Status implements the call of this name. Every member is asked what it says of
// itself; of the cluster the leader's word counts, whoever was asked first. Package status
// makes the verdict.
func (s *Service) Status(ctx context.Context, req *connect.Request[apipb.StatusRequest]) (*connect.Response[apipb.StatusResponse], error) {
	if req.Msg.Local {
		return connect.NewResponse(s.own(ctx, req.Msg.Probe)), nil
	}
	var stalemate *apipb.Finding
	var queries sync.WaitGroup
	if s.o.Stalemate != nil {
		queries.Go(func() { stalemate = s.o.Stalemate(ctx) })
	}
	r := s.gather(ctx)
	queries.Wait()
	observer := s.observer(r.Applied)
	observer.Stalemate = stalemate
	status.Judge(r, s.o.Replica.View(), s.o.Replica.NowMS(), observer)
	return connect.NewResponse(r), nil
}

// observer describes this node for the verdict.
func (s *Service) observer(applied *apipb.Applied) status.Observer {
	o := status.Observer{
		ID: s.o.NodeID, Edge: s.o.Edge, Uptime: time.Since(s.started), PreferredSite: s.o.PreferredSite, Secrets: s.o.Secrets,
		Formed:       s.o.Formed != nil && s.o.Formed(),
		DataRejected: s.o.DataRejected != nil && s.o.DataRejected(),
	}
	if o.DataRejected || applied.ClusterId == "" {
		o.Findings = s.o.Findings()
	}
	return o
}

// gather combines all members' reports of themselves and their links.
func (s *Service) gather(ctx context.Context) *apipb.StatusResponse {
	var links []*apipb.LinkInfo
	var asked sync.WaitGroup
	asked.Go(func() { links = s.links(ctx, s.o.Replica.View()) })
	said, failed := s.everybody(ctx)
	asked.Wait()
	r := said[s.o.NodeID]
	var streams uint64
	var uses []*apipb.ClientStatus
	for _, other := range said {
		streams += other.Streams
		uses = append(uses, other.Clients...)
		if worth(other) > worth(r) {
			r = other
		}
	}
	for i, m := range r.Members {
		if its, ok := said[m.Id]; ok {
			own := status.MemberOf(its, m.Id)
			own.Address, own.Voter, own.Edge = m.Address, m.Voter, own.Edge || m.Edge
			own.LagMs = m.LagMs
			if its.Applied.Island {
				own.State = "island"
				if !r.Applied.Island { // its entries are others than these
					own.Applied, own.LastIndex, own.Hash, own.HashIndex = 0, 0, "", 0
				}
			}
			r.Members[i] = own
			continue
		}
		m.State, m.Error = "unreachable", "its address is not known yet"
		if err := failed[m.Id]; err != nil {
			m.Error = api.Attempt{Err: err}.Reason()
		}
		if r.Applied.ClusterId == "" { // nobody knows others' API addresses yet, only their Raft ports
			m.State, m.Error = "waiting", ""
			for _, u := range status.MemberOf(r, r.Applied.Node).Unreached {
				if u.Id == m.Id {
					m.State, m.Error = "unreachable", u.Error
				}
			}
		}
	}
	countBehind(r.Members)
	r.Links, r.Streams, r.Clients = links, streams, uses
	return r
}

// countBehind compares the members' applied indexes. An excluded member can have another history, so its index says nothing.
func countBehind(members []*apipb.Member) {
	current := slices.DeleteFunc(slices.Clone(members), func(m *apipb.Member) bool { return m.Error != "" || finding.IsExcluded(m) })
	var foremost uint64
	for _, m := range current {
		foremost = max(foremost, m.Applied)
	}
	for _, m := range current {
		if m.State != "island" {
			m.Behind = foremost - m.Applied
		}
	}
}

// worth orders the answers by whose word on the cluster counts: the leader's of the
// highest term, else that of the node that has applied most. An island knows of nobody.
func worth(r *apipb.StatusResponse) uint64 {
	if r.Applied.Island {
		return 0
	}
	if r.Applied.IsLeader {
		return 1<<63 + status.MemberOf(r, r.Applied.Node).GetTerm()
	}
	return r.Applied.Index
}

// everybody asks all members at once, this one included.
func (s *Service) everybody(ctx context.Context) (said map[string]*apipb.StatusResponse, failed map[string]error) {
	ctx, cancel := asking(ctx)
	defer cancel()
	said, failed = make(map[string]*apipb.StatusResponse), make(map[string]error)
	v := s.o.Replica.View()
	atOnce(slices.Values(s.o.Members()), func(m raft.Server) func() {
		id := string(m.ID)
		n, _ := v.Node(id)
		var err error
		answer := connect.NewResponse[apipb.StatusResponse](nil)
		switch {
		case id == s.o.NodeID:
			answer.Msg = s.own(ctx, true)
		case s.stranded(n):
			err = status.ErrStranded
		case isLostEdge(n):
			err = errLostEdge
		case n.GetApiAddress() == "":
			err = errors.New("it has not registered yet")
		default:
			answer, err = s.o.Dial(n).Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true, Probe: true}))
		}
		return func() {
			if err != nil {
				failed[id] = err
			} else {
				said[id] = answer.Msg
			}
		}
	})
	if said[s.o.NodeID] == nil { // not a member yet, or no more
		said[s.o.NodeID] = s.own(ctx, false)
	}
	return said, failed
}

// own is what this node knows of the cluster, and says of itself.
func (s *Service) own(ctx context.Context, probe bool) *apipb.StatusResponse {
	v := s.o.Replica.View()
	_, leader := s.o.Raft().LeaderWithID()
	r := &apipb.StatusResponse{
		Applied: s.applied(v), Leader: string(leader), Calls: uint64(v.CallCount()), Level: v.Level(), Version: s.o.Version,
		Switches: status.Switches(v), Counters: counters(v), NotReady: s.o.Ready(), Streams: s.o.Activity.Streams(), Clients: s.ownUses(),
	}
	if v.ClusterID() == "" {
		r.Level = 0 // unknown
	}
	r.Ready = len(r.NotReady) == 0
	if outage := s.outage(v); outage != "" {
		for _, sw := range r.Switches {
			sw.Status, sw.Reason = fsm.StatusDisabled, outage
		}
	}
	for range v.Sessions() {
		r.Sessions++
	}
	r.Monitors = uint64(v.MonitorCount())
	for range v.Intents() {
		r.Intents++
	}
	if n, ok := v.Node(string(leader)); ok {
		r.LeaderAddress = n.ApiAddress
	}
	for _, server := range s.o.Members() {
		m := &apipb.Member{Id: string(server.ID), Address: address(server), Voter: server.Suffrage == raft.Voter}
		if n, ok := v.Node(m.Id); ok {
			m.Edge = n.Edge
			m.Site, m.ApiAddress, m.HttpAddress, m.Version, m.BootId, m.SinceMs = n.Site, n.ApiAddress, n.HttpAddress, n.Version, n.BootId, v.WallMS(n.SinceMs)
		}
		if s.o.Lag != nil {
			m.LagMs = s.o.Lag(m.Id).Milliseconds()
		}
		if m.Id == s.o.NodeID {
			hash, index := v.Hash()
			m.State, m.Leader, m.Term = raftStates[s.o.Raft().State()], r.Leader, s.o.Raft().CurrentTerm()
			if n, _ := v.Node(m.Id); n.GetDrained() && s.o.Raft().State() == raft.Follower {
				m.State, m.StateSinceMs = "drained", v.WallMS(n.DrainedMs)
			}
			if m.State == "leader" {
				m.StateSinceMs = s.electedMS(m.Term)
			}
			if r.Applied.ClusterId == "" {
				m.State = "waiting"
			}
			m.Applied, m.LastIndex = v.Index(), s.o.Raft().LastIndex()
			m.Hash, m.HashIndex, m.Version, m.BootId = fmt.Sprintf("%016x", hash), index, s.o.Version, s.o.BootID
			m.SinceMs = cmp.Or(m.SinceMs, s.started.UnixMilli()) // the state has none for the node that formed the cluster
			m.Timing, m.Placement, m.PreferredSite = s.o.Timing, s.o.Placement, s.o.PreferredSite
			m.Edge, m.Findings = s.o.Edge, append(s.o.Findings(), s.rejectedTokens(v)...)
			if s.o.Listeners != nil {
				m.Listeners, m.ListenersKnown = s.o.Listeners(), true
			}
			if probe {
				m.Unreached = s.unreached(ctx)
			}
		}
		r.Members = append(r.Members, m)
	}
	return r
}

// outage is why this node serves no switch, whatever the state has stored. It is empty if there is no such reason.
func (s *Service) outage(v *fsm.State) string {
	switch {
	case s.cutOff():
		return "no leader is reachable"
	case len(group.Outdated(v)) > 0:
		return "the upgrade is incomplete"
	}
	return ""
}

func (s *Service) cutOff() bool { return s.o.CutOff != nil && s.o.CutOff() }

// address is where a member's Raft port is.
func address(m raft.Server) string {
	at, _ := raftnet.SplitDisk(string(m.Address))
	return at
}

// unreached tries the Raft port of every other member.
func (s *Service) unreached(ctx context.Context) (out []*apipb.Unreached) {
	ctx, cancel := asking(ctx)
	defer cancel()
	v := s.o.Replica.View()
	others := slices.DeleteFunc(slices.Clone(s.o.Members()), func(m raft.Server) bool {
		n, _ := v.Node(string(m.ID))
		return string(m.ID) == s.o.NodeID || isLostEdge(n) || s.stranded(n) || s.o.Edge && n.GetEdge() // edges need no path to each other
	})
	atOnce(slices.Values(others), func(m raft.Server) func() {
		err := s.o.Probe(ctx, m)
		return func() {
			if err == nil {
				return
			}
			why := api.Attempt{Err: err}.Reason()
			if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
				why = "it closed the connection"
			}
			out = append(out, &apipb.Unreached{Id: string(m.ID), Address: address(m), Error: why})
		}
	})
	slices.SortFunc(out, func(a, b *apipb.Unreached) int { return strings.Compare(a.Id, b.Id) })
	return out
}

// counters gives every counter by its name in the schema.
func counters(v *fsm.State) []*apipb.Counter {
	var out []*apipb.Counter
	c := v.Counters().ProtoReflect()
	fields := c.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Kind() == protoreflect.Uint64Kind {
			out = append(out, &apipb.Counter{Name: string(f.Name()), Value: c.Get(f).Uint()})
		}
	}
	return out
}
