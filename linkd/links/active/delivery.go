package active

import (
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// delivery is the progress of one client's request.
type delivery struct {
	seen    time.Time
	attempt *attempt // nil: no connection has the request
	secret  []byte   // the part that is not in the Raft log, which only this leader has
}

// finish keeps the request from being given to a connection.
func (d *delivery) finish() { d.attempt = &attempt{stage: finished} }

// stage is how far an attempt has come.
type stage int

const (
	// queued means that the connection has the request, which can still be taken back.
	queued stage = iota
	// written means that the request may have reached the switch.
	written
	// finished means that it has a response, or that none is awaited.
	finished
	// takenBack means that this connection will never write it.
	takenBack
)

// attempt is a delivery on one connection. The connection's goroutine calls write.
type attempt struct {
	query string // its key in requests.queries

	mu     sync.Mutex
	stage  stage
	merged []mergedQuery
}

// mergedQuery shares the attempt of an identical query.
type mergedQuery struct {
	asker    driver.Requester
	delivery *delivery
}

// merge adds a query, unless the request has been written: its response could predate the query.
func (t *attempt) merge(q mergedQuery) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stage != queued {
		return false
	}
	t.merged = append(t.merged, q)
	q.delivery.attempt = t
	return true
}

// split has the merged queries make attempts of their own.
func (t *attempt) split() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, q := range t.merged {
		if q.delivery.attempt == t {
			q.delivery.attempt = nil
		}
	}
}

// write marks the attempt as written, and returns its merged queries. It fails if it was taken back.
func (t *attempt) write() ([]mergedQuery, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stage == queued {
		t.stage = written
	}
	return t.merged, t.stage == written
}

// takeBack fails if the request has been written.
func (t *attempt) takeBack() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stage == queued {
		t.stage = takenBack
	}
	return t.stage == takenBack
}

// giveBack takes the connection's word that it has not written the request after all.
func (t *attempt) giveBack() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stage == written {
		t.stage = takenBack
	}
}

func (t *attempt) awaitsResponse() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stage == written
}

func (t *attempt) finish() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stage = finished
}
