package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// QueuesCanCall reports whether any of an agent's queues can call it. Queues in which it is paused count
// only if it is paused in all.
func QueuesCanCall(queues []*fsmpb.Membership, phoneIsOut bool) bool {
	if len(queues) == 0 {
		return !phoneIsOut
	}
	pausedInAll := !slices.ContainsFunc(queues, func(m *fsmpb.Membership) bool { return !m.Paused })
	for _, m := range queues {
		reaches := m.Reach == fsmpb.Membership_REACHABLE || m.Reach == fsmpb.Membership_BY_PHONE && !phoneIsOut
		if reaches && (pausedInAll || !m.Paused) {
			return true
		}
	}
	return false
}

// decidingViews returns the views that determine an agent's state and queues. A code that is dialled on a
// phone changes only the phone's own server, so a server that cannot call the agent may be outdated.
func decidingViews(views []*fsmpb.ServerView) []*fsmpb.ServerView {
	serviceIsKnown := combinedService(views) != fsmpb.ServiceState_SERVICE_UNKNOWN
	canCallAgent := func(v *fsmpb.ServerView) bool {
		return v.Agent != nil && QueuesCanCall(v.Queues, serviceIsKnown && !hasPhone(v))
	}
	ranked := []func(*fsmpb.ServerView) bool{
		canCallAgent,
		hasPhone,         // the agent may have logged off there
		hasNotReadyAgent, // a phone that is switched off does not end a pause
	}
	for _, rule := range ranked {
		if matching := viewsWhere(views, rule); len(matching) > 0 {
			return matching
		}
	}
	return views
}

func hasPhone(v *fsmpb.ServerView) bool { return v.Service == fsmpb.ServiceState_IN_SERVICE }

func hasNotReadyAgent(v *fsmpb.ServerView) bool {
	return v.Agent.GetState() == fsmpb.AgentState_AGENT_NOT_READY
}

func hasBusyAgent(v *fsmpb.ServerView) bool { return v.Agent.GetState() == fsmpb.AgentState_AGENT_BUSY }

func viewsWhere(views []*fsmpb.ServerView, matches func(*fsmpb.ServerView) bool) []*fsmpb.ServerView {
	return slices.DeleteFunc(slices.Clone(views), func(v *fsmpb.ServerView) bool { return !matches(v) })
}
