package operator

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
)

// clientTable has each client's rows, one per node.
type clientTable map[activity.Client][]*apipb.ClientInfo

// combineClients joins the nodes' observations with the sessions, queues and client blocks of the state.
func combineClients(v *fsm.State, leader string, observed []*apipb.ClientInfo, unreachable []string) (rows []*apipb.ClientInfo) {
	configured, backlogs := clientsByName(v), webhook.Backlogs(v)
	t := make(clientTable)
	for _, row := range observed {
		c := activity.Client{Kind: activity.Kind(row.Kind), Name: row.Name, Configured: row.Configured}
		_, exists := configured[c.Name]
		if c.Kind == activity.Webhook {
			_, exists = backlogs[c.Name]
		}
		if exists || !c.Configured || row.Connections > 0 {
			t[c] = append(t[c], row)
		}
	}
	t.addSessions(v, unreachable)
	for c := range t {
		t[c] = foldRows(t[c])
	}
	for name, events := range backlogs {
		row := t.only(activity.Client{Kind: activity.Webhook, Name: name, Configured: true})
		row.Node, row.Lag = leader, events
	}
	for w := range v.Archives() {
		j, _ := v.Journal(w.Switch)
		row := t.only(activity.Client{Kind: activity.Archive, Name: w.Archive.Client, Configured: true})
		row.Lag += j.Ended.Last - fsm.Archived(w.Archive, j)
	}
	t.addUnseen(v)
	for _, own := range t {
		rows = append(rows, own...)
	}
	slices.SortFunc(rows, func(a, b *apipb.ClientInfo) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Node, b.Node))
	})
	return rows
}

// on returns a client's row for a node, and adds it if it is new.
func (t clientTable) on(c activity.Client, node string) *apipb.ClientInfo {
	for _, row := range t[c] {
		if row.Node == node {
			return row
		}
	}
	row := &apipb.ClientInfo{Name: c.Name, Configured: c.Configured, Kind: string(c.Kind), State: clientIdle, Node: node}
	t[c] = append(t[c], row)
	return row
}

// only returns the one row that foldRows leaves of a client without connections, and adds it if it is new.
func (t clientTable) only(c activity.Client) *apipb.ClientInfo {
	if len(t[c]) > 0 {
		return t[c][0]
	}
	return t.on(c, "")
}

// addSessions adds the lag of CSTA and Cisco clients, and those that no node has reported as connected.
func (t clientTable) addSessions(v *fsm.State, unreachable []string) {
	for s := range v.Sessions() {
		if s.FormerIdentity != "" { // it has expired
			continue
		}
		row := t.on(status.ClientOfSession(s), s.Node)
		row.Peer = cmp.Or(row.Peer, s.Peer)
		switch {
		case s.Attachment != 0 && slices.Contains(unreachable, s.Node):
			row.State = clientUnknown
			row.Connections++
		case row.State == clientIdle:
			row.State = clientAway
		}
		if s.Attachment != 0 || row.State == clientAway {
			row.Lag = max(row.Lag, uint64(v.Feed().Behind(fsm.PositionOf(s.Delivered))))
		}
	}
}

// foldRows keeps a client's rows that have connections, or else its latest one. The first of them inherits
// a later rejection from the others.
func foldRows(rows []*apipb.ClientInfo) []*apipb.ClientInfo {
	slices.SortFunc(rows, func(a, b *apipb.ClientInfo) int {
		return cmp.Or(cmp.Compare(b.Connections, a.Connections), cmp.Compare(b.SeenMs, a.SeenMs), cmp.Compare(a.Node, b.Node))
	})
	first, kept := rows[0], rows[:1:1]
	for _, row := range rows[1:] {
		if row.Connections > 0 {
			kept = append(kept, row)
			continue
		}
		if row.RejectedMs > first.RejectedMs {
			first.RejectedMs, first.Rejection = row.RejectedMs, row.Rejection
		}
		if row.State == clientAway && first.State == clientIdle {
			first.State, first.Lag = clientAway, row.Lag
		}
	}
	return kept
}

// addUnseen adds the client blocks that have no row yet.
func (t clientTable) addUnseen(v *fsm.State) {
	unseen := clientsByName(v)
	for c, rows := range t {
		if hasClientBlock(rows[0]) {
			delete(unseen, c.Name)
		}
	}
	for name, block := range unseen {
		c := activity.Client{Name: name, Configured: true}
		switch {
		case slices.Contains(block.May, string(auth.MayArchive)):
			c.Kind = activity.Archive
		case len(block.Tokens) > 0:
			c.Kind = activity.Application
		}
		t.only(c)
	}
}
