package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/linkd/daemon/nodefile"
	"github.com/holdline/holdline/transport/api/apipb"
)

// reloader reads the configuration file again, and puts its changes into effect.
type reloader struct {
	env       *environment
	view      func() *fsm.State // the cluster's state
	listeners *listeners.Set
	checks    *diagnose.Checks
	notify    func(file *config.Config)         // updates the other components after a successful reload
	requests  chan chan<- *apipb.ReloadResponse // from the operator API; each receives one response
}

func newReloader(env *environment, view func() *fsm.State, set *listeners.Set, checks *diagnose.Checks, notify func(*config.Config)) *reloader {
	return &reloader{env: env, view: view, listeners: set, checks: checks, notify: notify, requests: make(chan chan<- *apipb.ReloadResponse)}
}

// run performs one reload at a time, for signals and for the operator API.
func (r *reloader) run(ctx context.Context) {
	for {
		select {
		case <-r.env.Reload.When:
			result := r.reloadAndLog()
			for _, warning := range slices.Concat(result.Warnings, result.Ineffective) {
				r.env.Logger.Warn("configuration file has a probable mistake", "warning", warning)
			}
		case response := <-r.requests:
			response <- r.reloadAndLog()
		case <-ctx.Done():
			return
		}
	}
}

// request is the operator API's Reload.
func (r *reloader) request(ctx context.Context, q *apipb.ReloadRequest) (*apipb.ReloadResponse, error) {
	if q.File != "" && !sameFile(q.File, r.env.Reload.File) {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("node %s runs with another file, %s", r.env.id, r.env.Reload.File))
	}
	response := make(chan *apipb.ReloadResponse, 1)
	select {
	case r.requests <- response:
		return <-response, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

func (r *reloader) reloadAndLog() *apipb.ReloadResponse {
	changes, warnings, err := r.reloadFile()
	r.checks.NoteReload(err)
	if err != nil {
		r.env.Logger.Error("configuration reload failed: keeping the previous configuration", "error", err)
		return &apipb.ReloadResponse{Errors: strings.Split(strings.ToValidUTF8(err.Error(), "?"), "\n")}
	}
	var ineffective []string
	for _, edit := range r.checks.IneffectiveEdits(r.view()) {
		ineffective = append(ineffective, "the file "+edit.Condition+": "+edit.Remedy)
	}
	r.env.Logger.Info("configuration reloaded", "changes", strings.Join(changes, ", "), "log_level", r.env.currentConfig().Node.LogLevel)
	return &apipb.ReloadResponse{Changes: changes, Warnings: warnings, Ineffective: ineffective}
}

// reloadFile puts the file into effect, or changes nothing. It never touches the cluster's configuration.
func (r *reloader) reloadFile() (changes, warnings []string, err error) {
	if r.env.Reload.Read == nil {
		return nil, nil, errors.New("the node has no configuration file")
	}
	file, err := r.env.Reload.Read()
	if err != nil {
		return nil, nil, err
	}
	running := r.env.currentConfig()
	warnings, err = nodefile.Check(running, file, r.view())
	if err != nil {
		return nil, nil, err
	}
	// This is the last step that can fail.
	if err := r.listeners.Update(listeners.Blocks(file)); err != nil {
		return nil, nil, err
	}
	r.env.reloaded.Store(nodefile.Reloaded(running, file))
	r.notify(file)
	return nodefile.Changes(running, file), warnings, nil
}
