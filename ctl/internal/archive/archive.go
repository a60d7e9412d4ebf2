package archive

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	pause       = time.Second     // between two rounds that have nothing more to copy, or that fail
	surveyPause = 5 * time.Second // between two searches for new switches and listeners

	maxMigrationPause = 5 * time.Minute // after a failed migration, which may have cost the database minutes
)

// Options of an Archive.
type Options struct {
	URLs     []string // of the nodes' app_listeners, which may serve different switches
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

func (e setupError) Unwrap() error { return e.error }

func isSetupError(err error) bool {
	_, ok := errors.AsType[setupError](err)
	return ok
}

// New checks the options. It does not connect yet.
func New(o Options) (*Archive, error) {
	c, err := newCluster(o)
	if err != nil {
		return nil, err
	}
	db, err := newDatabase(o.Database, o.Logger)
	if err != nil {
		return nil, err
	}
	return &Archive{cluster: c, database: db, log: o.Logger}, nil
}

// Close closes the connections.
func (a *Archive) Close() {
	a.cluster.close()
	a.database.close()
}

// Follow copies until ctx ends. It retries every failure, except a wrong set-up before its first success.
func (a *Archive) Follow(ctx context.Context) error {
	var surveys sync.WaitGroup
	defer surveys.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	surveys.Go(func() { // a silent node must not delay the rounds
		for sleep(ctx, surveyPause) {
			a.cluster.survey(ctx)
		}
	})
	const working = "working"
	var hasWorked bool
	failedMigrations, migrationPause := 0, pause
	for logged := ""; ctx.Err() == nil; {
		err := a.round(ctx)
		switch {
		case ctx.Err() != nil:
		case isSetupError(err) && !hasWorked:
			return err
		case isMigrationError(err):
			failedMigrations++
			migrationPause = min(2*migrationPause, maxMigrationPause)
			a.log.Error("schema migration failed: no calls are archived until it succeeds", "attempts", failedMigrations, "retry_in", migrationPause, "error", err)
			logged = err.Error()
			sleep(ctx, migrationPause)
			continue
		case err == nil && logged != working:
			a.log.Info("archive is up to date", "added_calls", a.Calls)
			logged, hasWorked = working, true
		case err != nil && logged != err.Error():
			a.log.Warn("archiving failed: retrying", "error", err)
			logged = err.Error()
		}
		sleep(ctx, pause)
	}
	return nil
}

// sleep reports whether ctx has outlasted a duration.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// round copies the switches that are known, and searches for them if none is.
func (a *Archive) round(ctx context.Context) error {
	if switches := a.cluster.switches(); len(switches) > 0 {
		return a.copySwitches(ctx, switches)
	}
	failures := a.cluster.survey(ctx)
	if !slices.Contains(failures, nil) {
		return errors.Join(failures...)
	}
	return a.copySwitches(ctx, a.cluster.switches())
}

// CatchUp copies what the cluster has. It tolerates an unreachable listener beside one that works, but not one
// that refuses the client, because that one's switch is left out for good.
func (a *Archive) CatchUp(ctx context.Context) error {
	failures := a.cluster.survey(ctx)
	if !slices.Contains(failures, nil) {
		return errors.Join(failures...)
	}
	refusals := slices.DeleteFunc(failures, func(err error) bool { return !isForbidden(err) })
	return errors.Join(append(refusals, a.copySwitches(ctx, a.cluster.switches()))...)
}

// copySwitches copies all pages that are ready. The switches take turns, and one that fails does not stop the others.
func (a *Archive) copySwitches(ctx context.Context, pending []string) (failed error) {
	for ; len(pending) > 0; pending = pending[1:] {
		more, err := a.copyPage(ctx, pending[0])
		if isMigrationError(err) {
			return err // each further switch would repeat it
		}
		if err != nil {
			failed = fmt.Errorf("switch %s: %w", pending[0], err)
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
