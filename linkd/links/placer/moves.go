package placer

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placement"
)

// This file carries out the placer's moves of leadership, and has a claim wait for them. A claim with a
// gap cannot be undone, so it comes only after the node that has the missing events has had its chance.

const (
	// moveRetry is the pause after a transfer that failed.
	moveRetry = time.Second
	// quorumWait bounds a claim's wait for a majority's reports, and for a successor that makes no progress.
	// It lets a request on a silent connection time out, and be repeated on a new one.
	quorumWait = 2 * placement.SurveyLimit
	// SuccessorWait bounds the wait for a successor whose Raft log advances.
	SuccessorWait = 20 * time.Second
)

// verdict is what one round of placement means for a claim that would leave a gap.
type verdict int

const (
	// undecided means that reports are missing, or that an urgent move has just been tried.
	undecided verdict = iota
	// awaitSuccessor means that a better leader is still catching up with the Raft log.
	awaitSuccessor
	// mayClaim means that no other node would do better.
	mayClaim
)

// attempts is the placer's memory of the transfers that have failed in its term.
type attempts struct {
	// optionalFailed and urgentFailed are separate, because an optional move must not delay an urgent one.
	optionalFailed, urgentFailed time.Time
	// awaited is the node to which an urgent move has failed since awaitedSince, although its Raft log
	// advances. It is empty if there is none.
	awaited      string
	awaitedSince time.Time
	// warned has the nodes for which a failed transfer has been logged.
	warned map[string]bool
}

// awaits reports whether a move repeats one whose target is still being waited for.
func (a *attempts) awaits(move placement.Move) bool {
	return a.awaited == move.Next && time.Since(a.awaitedSince) < SuccessorWait
}

// awaitedIsSilent reports whether the awaited node has missed a survey, shortly after the last attempt.
func (a *attempts) awaitedIsSilent(c *placement.Cluster) bool {
	silent := func(m placement.Member) bool { return m.ID == a.awaited && m.Report == nil }
	return slices.ContainsFunc(c.Others, silent) && time.Since(a.urgentFailed) < moveRetry+quorumWait
}

// awaitDecision repeats the placement until its verdict allows a claim. The wait ends after quorumWait
// without a successor that catches up, and after SuccessorWait in any case.
func (t *term) awaitDecision(ctx context.Context) error {
	began := time.Now()
	for progress := began; ctx.Err() == nil; clock.Sleep(ctx, placement.SurveyEvery/5) {
		v := t.placeNow(ctx)
		if v == awaitSuccessor {
			progress = time.Now()
		}
		expired := time.Since(progress) >= quorumWait || time.Since(began) >= SuccessorWait
		if v == mayClaim || expired {
			break
		}
	}
	return ctx.Err()
}

// placeNow asks the run loop for an immediate call of place.
func (t *term) placeNow(ctx context.Context) verdict {
	result := make(chan verdict, 1)
	select {
	case t.asks <- result:
	case <-ctx.Done():
		return undecided
	}
	select {
	case v := <-result:
		return v
	case <-ctx.Done():
		return undecided
	}
}

// place surveys, and moves leadership if the policy says so.
func (t *term) place(ctx context.Context) verdict {
	c, move, due := t.decide(ctx, nil)
	if t.tried.awaitedIsSilent(c) { // without its report, no move to it is due
		return undecided
	}
	stays := undecided
	if c.HasQuorum() && !t.hasJustMissedAVoter(c) {
		stays = mayClaim
	}
	if !due || move.Optional {
		t.tried.awaited = ""
	}
	switch {
	case !due:
		t.awaited.Store(nil)
		return stays
	case move.Optional:
		t.moveIfConvenient(ctx, move, c)
		return stays
	case t.tried.awaits(move): // the first attempt has been charged
		return t.moveUrgently(ctx, move)
	case time.Since(t.tried.urgentFailed) < moveRetry:
		return undecided
	case !t.placer.policy.Spend(time.Now(), move):
		return stays
	}
	return t.moveUrgently(ctx, move)
}

// hasJustMissedAVoter reports whether one has not responded, although it did a moment ago. Its connection may
// only be being replaced, and it can be the one node with the missing events.
func (t *term) hasJustMissedAVoter(c *placement.Cluster) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(c.Others, func(m placement.Member) bool {
		last := t.sources[route{to: m.ID}]
		respondedJustNow := last != nil && time.Since(last.at) < placement.SurveyLimit
		return m.Voter && m.Report == nil && respondedJustNow && !t.o.Peers.Ended(m.ID)
	})
}

// decide surveys the members, and returns the move that is due among those that have not refused one.
func (t *term) decide(ctx context.Context, refused []string) (c *placement.Cluster, move placement.Move, due bool) {
	before, links := t.cluster()
	t.survey(ctx, before, links)
	c, links = t.cluster()
	if !before.Leader.Drained { // the reports lack the cover by which a drain chooses its successor
		c.Leader.Drained = false
	}
	t.noteOutages(c)
	t.reclaimAssociations(ctx, c, links)
	for i, m := range c.Others {
		c.Others[i].Voter = m.Voter && !slices.Contains(refused, m.ID)
	}
	t.retry(c)
	move, due = t.placer.policy.Decide(time.Now(), c)
	return c, move, due && ctx.Err() == nil
}

// moveIfConvenient makes an optional move, unless it could do harm now.
func (t *term) moveIfConvenient(ctx context.Context, move placement.Move, c *placement.Cluster) {
	forComfort := move.Reason == placement.Proximity || move.Reason == placement.Preferred
	switch {
	case forComfort && t.placer.Overloaded(): // a switchover would add to the load, which also inflates round trips
	case time.Since(t.tried.optionalFailed) < moveRetry:
	case !t.reachesAll(ctx, move.To, c), !t.hasCover(ctx, move, c):
		t.tried.optionalFailed = time.Now()
	case !t.placer.policy.Spend(time.Now(), move):
	case !t.move(ctx, move):
		t.tried.optionalFailed = time.Now()
	}
}

// moveUrgently makes a move that a claim may be waiting for. If its target neither takes over nor catches
// up, the next best one is tried. Only the first attempt is charged to the budget of moves, or a node that
// keeps failing would use it up.
func (t *term) moveUrgently(ctx context.Context, move placement.Move) verdict {
	if t.tried.awaits(move) && time.Since(t.tried.urgentFailed) < moveRetry {
		return awaitSuccessor
	}
	var refused []string
	for !t.move(ctx, move) {
		t.tried.urgentFailed = time.Now()
		if t.keepsWaitingFor(move) {
			return awaitSuccessor
		}
		refused = append(refused, move.Next)
		var due bool
		_, move, due = t.decide(ctx, refused)
		if !due || move.Optional {
			break
		}
	}
	return undecided
}

// keepsWaitingFor reports whether the target of a failed move is catching up, and still has time to.
func (t *term) keepsWaitingFor(move placement.Move) bool {
	if !t.o.Peers.Advancing(move.Next) {
		t.tried.awaited = ""
		return false
	}
	if t.tried.awaited != move.Next {
		t.tried.awaited = move.Next
		t.tried.awaitedSince = time.Now()
	}
	return t.tried.awaits(move)
}

// move transfers leadership, and reports whether that worked.
func (t *term) move(ctx context.Context, move placement.Move) bool {
	quiet := t.tried.warned[move.Next]
	if !quiet && (move.Reason == placement.Reach || move.Reason == placement.Cover) {
		t.o.Logger.Warn("transferring leadership to a node with better links", "to", move.To, "next", move.Next, "reason", move.Reason)
	} else if !quiet {
		t.o.Logger.Info("transferring leadership", "to", move.To, "reason", move.Reason)
	}
	if err := t.o.Peers.TransferLeadership(ctx, move.Next); err != nil && ctx.Err() == nil {
		t.tried.warned[move.Next] = true
		if !quiet {
			t.o.Logger.Warn("leadership transfer failed", "to", move.Next, "error", err)
		}
		return false
	}
	clock.Sleep(ctx, moveRetry) // no link is claimed before the term's duties have ended
	return true
}

// reachesAll reports whether a member directly reaches every other one that this node does.
func (t *term) reachesAll(ctx context.Context, node string, c *placement.Cluster) bool {
	ctx, cancel := context.WithTimeout(ctx, placement.SurveyLimit)
	defer cancel()
	return !slices.ContainsFunc(c.Others, func(m placement.Member) bool {
		if m.ID == node || m.Report == nil || len(m.Through) > 0 {
			return false
		}
		_, err := t.placer.Request(ctx, node, placement.Survey{For: m.ID})
		return err != nil
	})
}

// coverWait names the target of an optional move, and a switch that it does not cover yet.
type coverWait struct{ node, sw string }

// hasCover asks the target of an optional move whether the move would cause a gap. A move for
// contact restores the service of a member or a switch, so it does not wait.
func (t *term) hasCover(ctx context.Context, move placement.Move, c *placement.Cluster) bool {
	if move.Reason == placement.Contact {
		return true
	}
	var served []string
	links := t.o.Local.Links(nil)
	for _, sw := range c.Switches {
		if !sw.Served {
			continue
		}
		if links.any(sw.Name, func(l Link) bool { return l.Cold }) {
			t.awaited.Store(&coverWait{move.To, sw.Name})
			return false
		}
		served = append(served, sw.Name)
	}
	// The request has warm standbys test their monitors, which the other switches are spared while one holds the move up.
	wait := t.awaited.Load()
	if wait != nil && wait.node == move.To && slices.Contains(served, wait.sw) && !t.covers(ctx, move.To, []string{wait.sw}) {
		return false
	}
	return t.covers(ctx, move.To, served)
}

// covers reports whether a node's standbys cover some switches, and notes the first that they do not.
func (t *term) covers(ctx context.Context, node string, switches []string) bool {
	ctx, cancel := context.WithTimeout(ctx, placement.SurveyLimit)
	defer cancel()
	report, err := t.placer.Request(ctx, node, placement.Survey{Needed: switches})
	for _, sw := range switches {
		if path := report[sw]; path.AwaitsCover || path.Starting {
			t.awaited.Store(&coverWait{node, sw})
			return false
		}
	}
	t.awaited.Store(nil)
	return err == nil
}
