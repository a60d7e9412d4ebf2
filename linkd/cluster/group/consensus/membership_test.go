package consensus

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
)

func TestMembershipFollowsTheLog(t *testing.T) {
	withFollower(t, func(f *scripted) {
		has := func(when string, index uint64) {
			f.t.Helper()
			var restarted memberships
			if err := restarted.load(f.logs, f.snaps); err != nil {
				f.t.Fatal(err)
			}
			want := f.Raft().GetConfiguration().Configuration().Servers
			for _, m := range []Membership{f.Membership(), restarted.latest} {
				if m.Index != index || !slices.Equal(m.Servers, want) {
					f.t.Errorf("%s: membership %v, want %v at index %d", when, m, want, index)
				}
			}
		}
		grow := func(q *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
			l, grown := q.Entries[0], f.members.Clone()
			grown.Servers = append(grown.Servers, raft.Server{ID: "x", Address: "x", Suffrage: raft.Nonvoter})
			l.Type, l.Data, l.Extensions = raft.LogConfiguration, raft.EncodeConfiguration(grown), nil
			checksum.Seal(l)
			return q
		}
		has("after the bootstrap", 1)
		f.accepts(request(2, 1, 1, 1, 2))
		f.accepts(grow(request(2, 2, 2, 2, 2)))
		has("with an uncommitted change", 3)
		f.accepts(request(3, 2, 2, 1, 2))
		has("after its truncation", 1)
		f.accepts(grow(request(3, 3, 3, 1, 2)))
		has("with another change", 4)
		f.installs(4, 9)
		has("after a snapshot", 1)
	})
}

func TestChangeOfAnOutdatedMembershipFails(t *testing.T) {
	withDistantFollower(t, func() (bool, bool) { return false, false }, func(t *testing.T, leader *Node, _ func() []string) {
		outdated := leader.Membership().Index
		if err := leader.Raft().AddNonvoter("x", "x", outdated, 0).Error(); err != nil {
			t.Fatal(err)
		}
		if leader.Raft().RemoveServer("x", outdated, 0).Error() == nil {
			t.Error("a change that named an outdated membership was accepted")
		}
		if err := leader.Raft().RemoveServer("x", leader.Membership().Index, 0).Error(); err != nil {
			t.Error(err)
		}
	})
}
