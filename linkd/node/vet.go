package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/node/internal/admission"
)

// vet keeps Raft from data that this node must not go on with, until they are set aside: it
// would take part in a cluster that is over.
func (n *place) vet(ctx context.Context) error {
	if n.o.Store.Blank() && n.unfit() == "" {
		return nil
	}
	for !n.belongs(ctx) {
		if clock.Sleep(ctx, lookAgain); ctx.Err() != nil {
			return fmt.Errorf("wait for readmission to the cluster: %w", context.Cause(ctx))
		}
	}
	return nil
}

// belong sees to it that the cluster knows where this node is: it may have moved while it was
// down, or have been removed.
func (n *place) belong(ctx context.Context) {
	for clock.Sleep(ctx, lookAgain); ctx.Err() == nil; clock.Sleep(ctx, lookAgain) {
		own := func(m raft.Server) bool {
			return string(m.ID) == n.o.ID && string(m.Address) == n.port.Raft().Addr().String()
		}
		if n.unfit() != "" || !n.vetted.Load() || !n.Role().LeaderKnown() || !slices.ContainsFunc(n.Configuration().Servers, own) {
			n.belongs(ctx)
		} else {
			n.outside.Store(nil)
			n.judge(isMember)
		}
	}
}

// belongs asks the leader whether this node may go on with its data. Once one has said that they
// are out, only a leader's yes counts: else those that are out would make a cluster of their own
// while nobody answers. Data that are unfit are set aside as soon as the others can do without them.
func (n *place) belongs(ctx context.Context) bool {
	select {
	case n.asking <- struct{}{}:
		defer func() { <-n.asking }()
	case <-ctx.Done():
		return false
	}
	if unfit := n.unfit(); unfit != "" {
		if err := n.renounce(ctx, unfit); err != nil && ctx.Err() == nil {
			n.tellOutside(fmt.Sprintf("%s; it will set its data aside and rejoin once the other nodes have a quorum without it: %v", unfit, err))
		}
		return false
	}
	asked, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err := n.apply(asked, false)
	refused := refusal(err)
	switch {
	case ctx.Err() != nil:
		return false
	case refused != nil:
		n.tellOutside(refused.Text)
		switch {
		case refused.Code == codeCopy:
			n.judge(isCopied)
		case refused.Code == codeOut && *n.verdict.Load() == "":
			n.judge(isStray)
		case refused.Code == codeOut:
			n.judge(isOut)
		}
		return false
	case err == nil:
		n.vetted.Store(true)
		n.outside.Store(nil)
		n.judge(isMember)
	case errors.Is(err, errOlder):
		n.vetted.Store(true)
	case n.isBarred() && n.Outside() == "":
		n.tellOutside("a leader rejected this node's data earlier, and no leader is reachable now; " + howToRejoin)
	}
	return !n.isBarred()
}

// renounce has this node's data set aside if the cluster lets it go. A leader hands over first.
func (n *place) renounce(ctx context.Context, unfit string) error {
	return n.o.Renounce(unfit, func() error {
		if n.Late().State() == raft.Leader {
			leave, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			if err := n.Leave(leave); err != nil {
				return err
			}
		}
		if n.o.WaitHandedOver != nil { // once removed, it would never see the claim, and keep its clients waiting
			n.o.WaitHandedOver(ctx)
		}
		asked, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		return n.apply(asked, true)
	})
}

// What the cluster has said of this node's data. It is noted on the disk: a restart while nobody
// answers must not undo it.
const (
	isMember = "member" // a leader has said yes; before that there is none
	isOut    = "out"    // the cluster went on without them: a person decides
	isCopied = "copy"
	isStray  = "stray" // it was let in by a leader that lost its office, and nobody knows of that
)

// DataRejected reports whether a leader has rejected this node's data.
func (n *Node) DataRejected() bool { return n.place.isBarred() }

func (n *place) isBarred() bool { v := *n.verdict.Load(); return v != "" && v != isMember }

// judge notes a verdict. That its disk is a copy is for ever.
func (n *place) judge(verdict string) {
	if now := *n.verdict.Load(); now == verdict || now == isCopied {
		return
	}
	if err := n.o.Store.Judge(verdict); err != nil {
		n.log.Error("cannot record whether the leader accepted this node's data", "error", err)
	}
	n.verdict.Store(&verdict)
}

func (n *place) tellOutside(why string) {
	why = strings.ReplaceAll(why, "\n", "; ")
	if before := n.outside.Swap(&why); before == nil || *before != why {
		n.log.Error("node excluded from the cluster", "reason", why)
	}
}

// unfit is why this node must not go on with its data; empty: it may.
func (n *place) unfit() string {
	outvoted := errors.Is(n.Doubt(), errOutvoted) && n.Late().State() != raft.Leader
	return admission.DiscardReason(admission.Verdict(*n.verdict.Load()), admission.Defects{Reported: n.o.Unfit(), LostEntries: n.gone, Outvoted: outvoted})
}

// Outside is why the cluster does without this node; empty: it doesn't.
func (n *Node) Outside() string {
	if why := n.outside.Load(); why != nil {
		return *why
	}
	return ""
}
