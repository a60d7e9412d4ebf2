package archive

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"
)

// pause is the time between two rounds that have nothing more to copy, or that fail.
const pause = time.Second

// Options of an Archive.
type Options struct {
	URLs     []string // of the nodes' app_listeners
	Token    string
	TLS      *tls.Config   // nil: the system's roots
	Timeout  time.Duration // of a request to one node
	Database string        // a PostgreSQL URL or connection string
	Backlog  uint          // calls that the cluster keeps for the archive
	Logger   hclog.Logger
}

// Archive copies from one cluster to one database.
type Archive struct {
	cluster  *cluster
	database *database
	log      hclog.Logger

	Calls int // that it has added
}

// setupError is a failure that only an operator can fix.
type setupError struct{ error }

// New checks the options. It does not connect yet.
func New(o Options) (*Archive, error) {
	c, err := newCluster(o)
	if err != nil {
		return nil, err
	}
	db, err := newDatabase(o.Database)
	if err != nil {
		return nil, err
	}
	return &Archive{cluster: c, database: db, log: o.Logger}, nil
}

// Close closes the connections.
func (a *Archive) Close() {
	a.cluster.http.CloseIdleConnections()
	a.database.close()
}

// Follow copies until ctx ends. It retries every failure, except a wrong set-up before its first success.
func (a *Archive) Follow(ctx context.Context) error {
	const working = "working"
	var hasWorked bool
	for logged := ""; ctx.Err() == nil; {
		err := a.CatchUp(ctx)
		_, wrongSetup := errors.AsType[setupError](err)
		switch {
		case ctx.Err() != nil:
		case wrongSetup && !hasWorked:
			return err
		case err == nil && logged != working:
			a.log.Info("archive is up to date", "added_calls", a.Calls)
			logged, hasWorked = working, true
		case err != nil && logged != err.Error():
			a.log.Warn("archiving failed: retrying", "error", err)
			logged = err.Error()
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	return nil
}

// CatchUp copies what the cluster has. The switches take turns, and one that fails does not stop the others.
func (a *Archive) CatchUp(ctx context.Context) (failed error) {
	pending, err := a.cluster.switches(ctx)
	if err != nil {
		return err
	}
	for ; len(pending) > 0; pending = pending[1:] {
		more, err := a.copyPage(ctx, pending[0])
		if err != nil {
			failed = err
		} else if more {
			pending = append(pending, pending[0])
		}
	}
	return failed
}

// copyPage copies a switch's next page, and reports whether another one is ready.
func (a *Archive) copyPage(ctx context.Context, sw string) (more bool, err error) {
	after, err := a.database.cursor(ctx, sw)
	if err != nil {
		return false, err
	}
	p, err := a.cluster.read(ctx, sw, after)
	if err != nil {
		return false, err
	}
	added, err := a.database.store(ctx, sw, after, p.body)
	switch {
	case errors.Is(err, errOvertaken):
		return true, nil
	case err != nil:
		return false, err
	}
	a.Calls += added
	for _, g := range p.Gaps {
		if g.Reason == "overrun" {
			a.log.Warn("calls expired before they were archived", "switch", sw, "from", g.From, "to", g.To)
		}
	}
	return p.More, a.cluster.acknowledge(ctx, sw, p.Cursor)
}
