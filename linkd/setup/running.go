package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	// changeTimeout covers a change of links, which waits after a failover.
	changeTimeout = time.Minute
	// queryTimeout covers an election.
	queryTimeout = 15 * time.Second
)

// errNotRunning means that no reachable node uses a file.
var errNotRunning = errors.New("no node with this file responds")

// connect returns a client of the node that a file describes.
func (s *System) connect(c *config.Config) (*api.Client, error) {
	socket, err := filepath.Abs(c.Node.APISocket)
	if err != nil {
		return nil, err
	}
	return api.NewClient(api.ClientConfig{Endpoints: []string{socket}, Timeout: changeTimeout, Dialer: s.Sockets})
}

// asNotRunning replaces the errors that mean errNotRunning.
func asNotRunning(err error) error {
	e, ok := errors.AsType[*api.Error](err)
	if !ok || len(e.Attempts) == 0 || e.Kind != api.ErrUnreachable && e.Kind != api.ErrNotFound {
		return err
	}
	return fmt.Errorf("%w at %s: %s", errNotRunning, e.Attempts[0].Endpoint, e.Attempts[0].Reason())
}

// reasonOf returns the node's own text of an error, without the request's name and the socket.
func reasonOf(err error) string {
	if e, ok := errors.AsType[*api.Error](err); ok && len(e.Attempts) > 0 {
		return e.Attempts[0].Reason()
	}
	return err.Error()
}

// clusterConfig returns the configuration as the leader has it.
func clusterConfig(ctx context.Context, node *api.Client) (*config.Shared, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r, err := node.Export(ctx, &apipb.ExportRequest{Read: &apipb.Read{Leader: true}})
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, errors.New("no leader responds: see linkctl status")
	}
	if err != nil {
		return nil, asNotRunning(err)
	}
	return config.ParseShared("the cluster's configuration", []byte(r.Text))
}

// findSwitch returns nil if no switch has the name.
func findSwitch(all []config.Switch, name string) *config.Switch {
	if i := slices.IndexFunc(all, func(sw config.Switch) bool { return sw.Name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func errNoSwitch(name string) error {
	return invalid("there is no switch %q: linkctl switch lists the switches", name)
}

// filePath resolves the flag --config.
func (s *System) filePath(flag string) (string, error) {
	return filepath.Abs(cmp.Or(flag, filepath.Join(s.configDir, fileName)))
}

// Reload has a running node read its file again, and prints the result.
func Reload(ctx context.Context, file string, sys *System) error {
	path, err := sys.filePath(file)
	if err != nil {
		return err
	}
	c, err := config.Load(path)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	node, err := sys.connect(c)
	if err != nil {
		return err
	}
	defer node.Close()
	r, err := node.Reload(ctx, &apipb.ReloadRequest{File: path})
	if err != nil {
		return signalService(asNotRunning(err))
	}
	if len(r.Errors) > 0 {
		return rejection(r.Errors)
	}
	sys.printReload(c.Node.ID, r)
	return nil
}

// signalService lets systemctl reload reach a node that has no socket. It adds to the error, because the
// result stays unknown.
func signalService(cause error) error {
	pid, err := strconv.Atoi(os.Getenv("MAINPID"))
	if err != nil || pid <= 0 {
		return cause
	}
	service, err := os.FindProcess(pid)
	if err == nil {
		err = service.Signal(syscall.SIGHUP)
	}
	if err != nil {
		return errors.Join(cause, err)
	}
	return fmt.Errorf("%w; sent SIGHUP instead: the node log has the result", cause)
}

func rejection(reasons []string) error {
	return invalid("nothing was changed: %s", strings.Join(reasons, "\n"))
}

func (s *System) printReload(id string, r *apipb.ReloadResponse) {
	summary := ""
	if len(r.Changes) > 0 {
		summary = ": " + strings.Join(r.Changes, ", ")
	}
	fmt.Fprintf(s.Out, "Reloaded %s%s.\n", id, summary)
	for _, warning := range slices.Concat(r.Warnings, r.Ineffective) {
		fmt.Fprintf(s.Out, "Warning: %s\n", warning)
	}
}
