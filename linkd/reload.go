package linkd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/listeners"
	"github.com/holdline/holdline/linkd/internal/nodefile"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Reload says when the node's file is to be read again, and reads it. Without it the
// node goes by the file that it was started with.
type Reload struct {
	When <-chan os.Signal
	Read func() (*config.Config, error)
	File string // its name
}

// serveReloads runs one reload at a time, for signals and for the operator API.
func (d *Daemon) serveReloads(ctx context.Context) {
	for {
		select {
		case <-d.reload.When:
			r := d.reloadAndLog()
			for _, warning := range slices.Concat(r.Warnings, r.Ineffective) {
				d.log.Warn("configuration file has a probable mistake", "warning", warning)
			}
		case response := <-d.reloads:
			response <- d.reloadAndLog()
		case <-ctx.Done():
			return
		}
	}
}

// requestReload is the operator API's Reload.
func (d *Daemon) requestReload(ctx context.Context, q *apipb.ReloadRequest) (*apipb.ReloadResponse, error) {
	if q.File != "" && !sameFile(q.File, d.reload.File) {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("node %s runs with another file, %s", d.c.Node.ID, d.reload.File))
	}
	response := make(chan *apipb.ReloadResponse, 1)
	select {
	case d.reloads <- response:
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

func (d *Daemon) reloadAndLog() *apipb.ReloadResponse {
	changes, warnings, err := d.reloadFile()
	d.checks.NoteReload(err)
	if err != nil {
		d.log.Error("configuration reload failed: keeping the previous configuration", "error", err)
		return &apipb.ReloadResponse{Errors: strings.Split(strings.ToValidUTF8(err.Error(), "?"), "\n")}
	}
	var ineffective []string
	for _, edit := range d.checks.IneffectiveEdits(d.node.Replica().View()) {
		ineffective = append(ineffective, "the file "+edit.Condition+": "+edit.Remedy)
	}
	d.log.Info("configuration reloaded", "changes", strings.Join(changes, ", "), "log_level", d.current.Load().Node.LogLevel)
	return &apipb.ReloadResponse{Changes: changes, Warnings: warnings, Ineffective: ineffective}
}

// reloadFile puts the file into effect, or changes nothing. It never touches the cluster's configuration.
func (d *Daemon) reloadFile() (changes, warnings []string, err error) {
	if d.reload.Read == nil {
		return nil, nil, errors.New("the node has no configuration file")
	}
	file, err := d.reload.Read()
	if err != nil {
		return nil, nil, err
	}
	running := d.current.Load()
	warnings, err = nodefile.Check(running, file, d.node.Replica().View())
	if err != nil {
		return nil, nil, err
	}
	// This is the last step that can fail.
	if err := d.listeners.Update(listeners.Blocks(file)); err != nil {
		return nil, nil, err
	}
	d.current.Store(nodefile.Reloaded(running, file))
	d.book.Level().File(file.Node.LogLevel)
	d.webhooks.Configure(d.ownWebhooks())
	d.subscriber.Refresh()
	d.node.Port().ReadTLS()
	d.listeners.ReadTLS()
	d.plane.Load().links.RetryFailed()
	select {
	case d.reloaded <- struct{}{}:
	default:
	}
	return nodefile.Changes(running, file), warnings, nil
}
