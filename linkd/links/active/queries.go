package active

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// snapshotWait is how long a client's SnapshotDevice waits for its turn. After that the client
// gets what the switch last reported, well before a T-Server's time-out.
const snapshotWait = 2 * time.Second

const (
	// copyLag is how much later than the active link a standby usually receives the same event, at most.
	copyLag = time.Second
	// stoppedWait leaves the standbys time to report a link without events.
	stoppedWait = copiesWait
)

// lacksEvents reports whether a standby has received an event well after this link's last one.
func (l *Link) lacksEvents() bool {
	return time.Since(l.node.LastEvent(l.sw)) <= l.c.Sink.Quiet()-copyLag
}

func isSnapshot(i *fsm.Intent) bool { return i.Request.Relay.GetName() == "SnapshotDevice" }

// awaitsNames reports whether a client's SnapshotDevice must follow the device's resync.
func awaitsNames(v *fsm.State, i *fsm.Intent) bool {
	return isSnapshot(i) && fsm.AwaitsNames(v, i.Switch, i.Request.Device)
}

// overtakesBacklog reports whether the response to a client's SnapshotDevice could list calls whose events only
// standbys have. Those events may come under other IDs, and the client would keep the listed calls for good.
// It gets the calls of the device's stream instead. A link that outlasts stoppedWait has not stopped.
func (r *requests) overtakesBacklog(v *fsm.State, i *fsm.Intent) bool {
	l := r.link
	if !isSnapshot(i) || !l.lacksEvents() || time.Since(l.node.LastEvent(l.sw)) >= stoppedWait {
		return false
	}
	d, _ := v.Device(l.sw, i.Request.Device)
	return d.GetCompared() && !d.EventsLost && v.StillVerified(d)
}

// query sends a relayed query, or merges it with an identical one that is still queued.
func (r *requests) query(ctx context.Context, i *fsm.Intent, d *delivery) {
	query := r.link.c.Conn.Capabilities().Query
	if query == nil {
		r.link.term.refuse(ctx, i.Id, d, errNotBuilt)
		return
	}
	key := fmt.Sprint(i.Request.Relay.Calls, i.Request.Relay.Monitor, string(d.secret))
	asker := driver.Requester{Intent: i.Id, Session: i.Session}
	if t := r.queries[key]; t != nil && t.merge(mergedQuery{asker, d}) {
		return
	}
	r.send(ctx, i.Id, d, query)
	d.attempt.query = key
	r.queries[key] = d.attempt
}

// forgetQuery ends the merging into an attempt.
func (r *requests) forgetQuery(t *attempt, written bool) {
	if r.queries[t.query] == t {
		delete(r.queries, t.query)
	}
	if !written {
		t.split()
	}
}
