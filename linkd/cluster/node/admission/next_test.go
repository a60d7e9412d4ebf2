package admission

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func (m move) leaderAccepts() bool { return m.Event == Accepted || m.Following && m.from.Confirmed }

// confirmReturns excludes a response that a peer's objection or a divergence has overtaken.
func (m move) confirmReturns(e Event) bool {
	return m.from.action == Confirm && m.Event == e && m.from.Phase != Discarding && m.from.Verdict != VerdictDiverged
}

func (m move) starts(a Action) bool { return m.from.action != a && m.to.action == a }

func TestEveryOrderKeepsRejectedDataOut(t *testing.T) {
	require(t, "rejected data never starts Raft",
		func(m move) bool { return m.to.Verdict.Rejects() },
		func(m move) bool { return !m.to.Phase.MayStartRaft() })
	require(t, "a refusal starts no Raft, and is reported",
		func(m move) bool {
			return m.confirmReturns(Deferred) || m.confirmReturns(NotMember) || m.confirmReturns(Outdated)
		},
		func(m move) bool { return m.to.running == m.from.running && m.to.Exclusion == m.Reason })
	require(t, "a stored rejection is reported without a leader",
		func(m move) bool { return m.confirmReturns(NoLeader) && m.from.Verdict.Rejects() },
		func(m move) bool { return m.to.Exclusion != "" })
	require(t, "only a leader lifts a rejection",
		func(m move) bool { return m.from.Verdict.Rejects() && !m.to.Verdict.Rejects() },
		move.leaderAccepts)
	require(t, "only a leader clears an exclusion",
		func(m move) bool { return m.from.Exclusion != "" && m.to.Exclusion == "" },
		move.leaderAccepts)
	require(t, "only a response confirms a directory",
		func(m move) bool { return m.from.Confirmed != m.to.Confirmed },
		func(m move) bool { return m.confirmReturns(Accepted) })
	require(t, "copies, strays and other histories stay rejected",
		func(m move) bool {
			return slices.Contains([]Verdict{VerdictCopy, VerdictStray, VerdictDiverged}, m.from.Verdict)
		},
		func(m move) bool { return m.to.Verdict == m.from.Verdict })
}

func TestEveryOrderKeepsAnotherHistoryOut(t *testing.T) {
	require(t, "a divergence ends the vote, and is reported",
		func(m move) bool { return m.Event == Diverged && m.from.Verdict != VerdictStray },
		func(m move) bool { return !m.to.MayVote() && m.to.Exclusion != "" })
	require(t, "a stored divergence is reported, and waits for an operator",
		func(m move) bool {
			return m.Event == Inspected && m.from.Verdict == VerdictDiverged && m.Defects == Defects{}
		},
		func(m move) bool { return m.to.Exclusion == DivergedReason && m.to.action == Wait })
}

func TestEveryOrderLetsMembersRun(t *testing.T) {
	require(t, "a restart of all nodes needs no leader",
		func(m move) bool { return m.confirmReturns(NoLeader) && !m.from.Verdict.Rejects() },
		func(m move) bool { return m.to.Phase.MayStartRaft() })
	require(t, "acceptance makes a member",
		func(m move) bool { return m.confirmReturns(Accepted) },
		func(m move) bool {
			return m.to.Phase == Member && m.to.Exclusion == "" && m.to.Verdict == VerdictMember
		})
	require(t, "the phase shows the confirmation",
		func(m move) bool { return m.to.Phase.MayStartRaft() },
		func(m move) bool { return m.to.Confirmed == (m.to.Phase == Member) })
	require(t, "a member sends requests exactly while it is not following",
		func(m move) bool { return m.Event == Inspected && m.to.Phase == Member },
		func(m move) bool { return (m.to.action == Confirm) != m.Following })
}

func TestEveryOrderDiscardsOnlyUnusableData(t *testing.T) {
	require(t, "a defect is acted on at once",
		func(m move) bool { return m.Defects != Defects{} && !m.from.Phase.SeeksCluster() },
		func(m move) bool { return m.starts(Discard) })
	require(t, "a discard has a reason",
		func(m move) bool { return m.starts(Discard) },
		func(m move) bool { return DiscardReason(m.from.Verdict, m.Defects) != "" })
	require(t, "a former member's data waits for an operator",
		func(m move) bool { return m.confirmReturns(NotMember) && m.from.Verdict != VerdictNone },
		func(m move) bool { return m.to.Verdict == VerdictOut })
	require(t, "an uncommitted admission needs no operator",
		func(m move) bool { return m.confirmReturns(NotMember) && m.from.Verdict == VerdictNone },
		func(m move) bool { return m.to.Verdict == VerdictStray })
	require(t, "a copy needs no operator",
		func(m move) bool { return m.confirmReturns(Outdated) },
		func(m move) bool { return m.to.Verdict == VerdictCopy })
	require(t, "a failed discard is reported",
		func(m move) bool { return m.Event == Retained },
		func(m move) bool { return m.to.Exclusion == m.Reason })
}

func TestEveryOrderKeepsAnEmptyDirectoryFromVoting(t *testing.T) {
	waiting := func(m move) bool { return m.from.blank && !m.from.running }
	require(t, "Raft starts exactly when a cluster lists the directory",
		waiting,
		func(m move) bool { return m.to.running == (m.Event == Listed || m.Event == Accepted) })
	require(t, "only the first of new peers forms a cluster",
		waiting,
		func(m move) bool { return m.starts(Bootstrap) == (m.Event == SelfForms) })
	require(t, "an empty directory has no verdict",
		waiting,
		func(m move) bool { return m.to.Verdict == VerdictNone && !m.to.Confirmed })
	require(t, "an existing cluster is joined",
		func(m move) bool { return m.Event == Unlisted },
		func(m move) bool { return m.to.action == Join && m.to.FoundCluster })
	require(t, "a directory with data seeks no cluster",
		func(m move) bool { return m.to.action == Survey },
		waiting)
	require(t, "an obstacle is reported",
		func(m move) bool { return m.Event == NoCluster || m.to.Phase == Joining && m.starts(Wait) },
		func(m move) bool { return m.to.Obstacle == m.Reason })
	require(t, "a running node reports no obstacle",
		func(m move) bool { return m.to.running },
		func(m move) bool { return m.to.Obstacle == "" })
}

func TestEveryOrderKeepsAnOldImageFromVoting(t *testing.T) {
	require(t, "a vote needs a peer or a new directory",
		func(m move) bool { return m.to.MayVote() && !m.from.MayVote() },
		func(m move) bool { return m.Event == PeerVouches || m.Event == Listed || m.leaderAccepts() })
	require(t, "one peer suffices",
		func(m move) bool {
			return slices.Contains([]Event{PeerVouches, Listed, Accepted}, m.Event) && !m.to.Verdict.Rejects()
		},
		func(m move) bool { return m.to.MayVote() })
	require(t, "one objection suffices",
		func(m move) bool { return m.Event == PeerObjects && m.from.Verdict != VerdictDiverged },
		func(m move) bool { return DiscardReason(m.to.Verdict, Defects{}) != "" })
	require(t, "a copy never votes",
		func(m move) bool { return m.to.Verdict == VerdictCopy },
		func(m move) bool { return !m.to.MayVote() })
}

func TestDiagramShowsEveryTransition(t *testing.T) {
	design, err := os.ReadFile("../DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	drawn := make(map[[2]Phase]bool)
	for _, arrow := range regexp.MustCompile(`(?m)^ +(\w+) --> (\w+)`).FindAllStringSubmatch(string(design), -1) {
		drawn[[2]Phase{Phase(arrow[1]), Phase(arrow[2])}] = true
	}
	taken := make(map[[2]Phase]bool)
	explore(func(m move, _ string) {
		if m.from.Phase != m.to.Phase {
			taken[[2]Phase{m.from.Phase, m.to.Phase}] = true
		}
	})
	if diff := cmp.Diff(drawn, taken); diff != "" {
		t.Errorf("DESIGN.md's diagram differs from Next (-drawn +taken):\n%s", diff)
	}
}

func TestDirectoryWithoutAnIDWasAMember(t *testing.T) {
	for stored, want := range map[Verdict]Verdict{VerdictNone: VerdictMember, VerdictOut: VerdictOut} {
		if got := Open(stored, false).Verdict; got != want {
			t.Errorf("stored verdict %q: got %q, want %q", stored, got, want)
		}
	}
}
