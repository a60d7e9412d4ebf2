package node

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

const maxRejections = 256

// Rejection is a running node whose data belongs to an earlier cluster or membership.
type Rejection struct {
	ID   string
	Edge bool
	at   time.Time
}

// rejections are the leader's recent ones. A rejected node applies again every few seconds.
type rejections struct {
	mu   sync.Mutex
	byID map[string]Rejection
}

// note records a rejection, unless an operator has removed the node while it ran.
func (r *rejections) note(a applicant) {
	if a.Removed {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byID == nil {
		r.byID = make(map[string]Rejection)
	}
	if _, known := r.byID[a.ID]; known || len(r.byID) < maxRejections {
		r.byID[a.ID] = Rejection{a.ID, a.Edge, time.Now()}
	}
}

// Rejected lists the nodes that are not members, and whose data this leader has just rejected.
func (n *Node) Rejected() []Rejection {
	members, r := n.Configuration().Servers, &n.rejected
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byID, func(id string, x Rejection) bool {
		return !n.Elected() || time.Since(x.at) > silence || hasMember(members, id)
	})
	return slices.SortedFunc(maps.Values(r.byID), func(a, b Rejection) int { return strings.Compare(a.ID, b.ID) })
}
