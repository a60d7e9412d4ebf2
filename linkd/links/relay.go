package links

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// linkRelay implements driver.Relay.
type linkRelay struct{ l *link }

func (r *linkRelay) On() bool     { return r.l.config.Load().sw.Relayed }
func (r *linkRelay) Driven() bool { return r.l.active.Load() }

func (r *linkRelay) Keep(secrets []byte) *fsmpb.SecretRef { return r.l.m.o.Vault.Put(secrets) }

func (r *linkRelay) MonitorData(device string) []byte {
	d, _ := r.l.m.o.Replica.View().Device(r.l.config.Load().Switch, device)
	return d.GetMonitorData()
}

func (r *linkRelay) Answered(call string) (known, answered bool) {
	c, ok := r.l.m.o.Replica.View().CallByName(r.l.name, call)
	return ok, c.GetAnswered()
}

// relayed is order for a request that goes to the switch as its client wrote it.
func (r *requests) relayed(v *fsm.State, i *fsm.Intent) (*driver.Order, error) {
	relay := i.Request.Relay
	if relay.Epoch != 0 && relay.Epoch != r.a.epoch {
		return nil, errNoLink // it responds to a request of another association
	}
	o := &driver.Order{Request: i.Request, Askers: []driver.Asker{{Intent: i.Id, Session: i.Session}}}
	for _, id := range relay.Calls {
		switch name, known := v.SwitchCallID(i.Switch, id); {
		case !known:
			return nil, errNoCall
		case name == "":
			return nil, errNotVerified
		default:
			o.Calls = append(o.Calls, name)
		}
	}
	return o, nil
}

// snapshotWait is how long a client's SnapshotDevice waits for its turn. After that the client
// gets what the switch last reported, well before a T-Server's time-out.
const snapshotWait = 2 * time.Second

func isSnapshot(i *fsm.Intent) bool { return i.Request.Relay.GetName() == "SnapshotDevice" }

// awaitsNames reports whether a client's SnapshotDevice must follow the device's resync.
func awaitsNames(v *fsm.State, i *fsm.Intent) bool {
	return isSnapshot(i) && fsm.AwaitsNames(v, i.Switch, i.Request.Device)
}

// rider is a query that shares the attempt of an identical one.
type rider struct {
	driver.Asker
	*delivery
}

// join adds a rider, unless the request has been written: its response could predate the rider.
func (t *attempt) join(r rider) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.at.Load() != queued {
		return false
	}
	t.riders, r.attempt = append(t.riders, r), t
	return true
}

// write marks the attempt as written and returns its riders. It fails if it was taken back.
func (t *attempt) write() ([]rider, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.riders, t.move(queued, written) || t.at.Load() == written
}

// query sends a relayed query, or merges it with an identical one that is still queued.
func (r *requests) query(ctx context.Context, i *fsm.Intent, d *delivery) {
	conn, ok := r.a.conn.(driver.Querier)
	if !ok {
		r.a.leader.refuse(ctx, i.Id, d, errNotBuilt)
		return
	}
	relay := i.Request.Relay
	key := fmt.Sprint(relay.Calls, relay.Monitor, string(d.apart))
	if t := r.queries[key]; t != nil && t.join(rider{driver.Asker{Intent: i.Id, Session: i.Session}, d}) {
		return
	}
	r.send(ctx, i.Id, d, conn.Query)
	if r.queries == nil {
		r.queries = make(map[string]*attempt)
	}
	r.queries[key], d.attempt.query = d.attempt, key
}

// forgetQuery ends the merging into an attempt. If it was not written, its riders try on their own.
func (r *requests) forgetQuery(t *attempt, written bool) {
	if r.queries[t.query] == t {
		delete(r.queries, t.query)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, x := range t.riders {
		if !written && x.attempt == t {
			x.attempt = nil
		}
	}
}

// takeSecret fetches what travelled beside the log, which is handed out only once.
func (s *switchLeader) takeSecret(i *fsm.Intent, d *delivery) {
	if d.apart == nil && i.Request.Secret {
		d.apart, _ = s.m.o.Secrets.Take(i.Session, i.Attachment, i.Ordinal)
	}
}

// handOn gives the next leader an intent that was never written, with its secret.
func (s *switchLeader) handOn(ctx context.Context, i *fsm.Intent, apart []byte) {
	pending := &fsmpb.IntentResolved{Intent: i.Id, Result: fsmpb.OutcomeResult_OUTCOME_PENDING, Term: s.term}
	log, ok := s.m.o.Log.(interface {
		HandOn(context.Context, *fsmpb.Command, *fsmpb.Secret) error
	})
	if !ok || apart == nil {
		s.m.resolve(ctx, "pass a request to the next leader", pending)
		return
	}
	err := log.HandOn(ctx, &fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: pending}},
		&fsmpb.Secret{Session: i.Session, Attachment: i.Attachment, Ordinal: i.Ordinal, Value: apart})
	if err != nil && ctx.Err() == nil {
		s.m.log.Warn("command not committed", "command", "pass a request to the next leader", "error", err)
	}
}
