package drill

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// DevOptions say what to run and show.
type DevOptions struct {
	SceneOptions
	Out   io.Writer
	Drill bool
	Show  func(context.Context, *Scene) error // what it is run for, without Drill
	Keep  bool
}

// plantable is the fault that can be planted in the nodes.
const plantable = "skip-resync"

// droppedCalls is the number of calls that this fault leaves stuck.
const droppedCalls = 5

// Check tells what is wrong with the options.
func (o DevOptions) Check() error {
	switch {
	case !slices.Contains([]string{CSTA, BroadWorks, Asterisk}, o.Protocol):
		return fmt.Errorf("protocol %q: use %s, %s or %s", o.Protocol, CSTA, BroadWorks, Asterisk)
	case o.Plant != "" && o.Plant != plantable:
		return fmt.Errorf("fault %q: use one of %s", o.Plant, plantable)
	case o.Plant != "" && !o.Drill:
		return errors.New("--plant needs --drill")
	case o.Rate < 0 || o.Rate > 200:
		return fmt.Errorf("%g calls per second: use 0 to 200", o.Rate)
	case o.Agents < 10 || o.Agents > 800:
		return fmt.Errorf("%d agents: use 10 to 800", o.Agents)
	}
	return nil
}

// AgentsDN is one for whoever tries an agent's channel.
const AgentsDN = "8000"

// WallboardToken is the name of the token with which the demo's wallboard may read.
const WallboardToken = "wallboard"

// CRMToken is the name of the token with which the demo creates those of the agent's page.
const CRMToken = "crm"

// underWayTime is how long an event may take from the switch to a client on a busy machine.
const underWayTime = 3 * time.Second

// startLimit is how long a cluster may take to come up.
const startLimit = 60 * time.Second

// Dev runs a cluster with its surroundings for as long as Show takes, or for one drill.
func Dev(ctx context.Context, o DevOptions) (err error) {
	say := func(format string, args ...any) { fmt.Fprintf(o.Out, format+"\n", args...) }
	dir, err := os.MkdirTemp("", "holdline-")
	if err != nil {
		return err
	}
	if o.Keep {
		say("data, configuration and logs: %s", dir)
	} else {
		defer os.RemoveAll(dir)
	}
	o.Dir, o.Serve, o.TServers, o.Applications = dir, "any", 2, []uint32{24}
	o.PerParty = true
	if o.Relay = o.Drill && o.Protocol == CSTA; o.Protocol == CSTA && !o.Drill { // the comparison keeps every event
		o.Settings += "relay = true\n"
	}
	o.Settings += fmt.Sprintf("dn %q { service_from = \"client\" }\n", AgentsDN)
	if !o.Drill {
		o.Named = runtime.GOOS == "linux"
		o.Apps, o.located = true, true
		o.Edge, o.paired = true, true
		o.TServers = 0 // besides those of the edges
		o.Extra += fmt.Sprintf("client \"wallboard\" {\n  tokens = [%q]\n  may    = [\"monitor\"]\n}\n", WallboardToken)
		o.Extra += fmt.Sprintf("client \"crm\" {\n  tokens = [%q]\n  may    = [\"monitor\", \"control\", \"delegate\"]\n}\n", CRMToken)
		tune := o.Tune
		o.Tune = func(s *switchsim.Options) {
			s.IVRPort, _ = strconv.Atoi(AgentsDN) // or the switch would refuse its monitor
			if tune != nil {
				tune(s)
			}
		}
	}
	scene, err := NewScene(o.SceneOptions)
	if err != nil {
		return err
	}
	defer scene.Close()
	say("starting three nodes, a simulated switch with two links, two T-Servers and a Cisco CTI Server client ...")
	if o.Edge {
		say("starting the T-Servers' edge nodes ...")
	}
	starting, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if err := scene.Start(starting); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		tail(o.Out, dir)
		return err
	}
	if o.Drill {
		return scene.drill(ctx, say)
	}
	return o.Show(ctx, scene)
}

// tail shows the end of each node's log.
func tail(out io.Writer, dir string) {
	logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, name := range logs {
		data, err := os.ReadFile(name)
		if err != nil {
			continue
		}
		lines := strings.Split(strings.TrimSpace(string(data)), "\n")
		fmt.Fprintf(out, "-- end of %s\n%s\n", filepath.Base(name), strings.Join(lines[max(0, len(lines)-10):], "\n"))
	}
}

// drill kills the leader once, lets an Application Server of a BroadWorks fail once,
// and judges what is left.
func (s *Scene) drill(ctx context.Context, say func(string, ...any)) error {
	if err := sleep(ctx, 4*time.Second); err != nil {
		return nil
	}
	if err := s.awaitOwnCover(ctx); err != nil {
		return err
	}
	if s.oracle != nil {
		s.oracle.Check(time.Now().Add(-underWayTime))
	}
	leader, err := s.Cluster.Leader(ctx)
	if err != nil {
		return err
	}
	truth, err := s.Sides().Truth(ctx)
	if err != nil {
		return err
	}
	if s.o.Plant != "" { // a hot standby misses nothing, so the resync would have nothing to repair
		say("the switch drops %d calls without an event, which only a resync can find", droppedCalls)
		if err := s.Sides().inject(ctx, switchsim.Fault{Kind: "forget", Count: droppedCalls}); err != nil {
			return err
		}
	}
	say("%s leads; %d calls are active. Killing it (kill -9) ...", leader.ID, len(truth.Calls))
	killed := time.Now()
	leader.Kill()
	limit, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	next, err := s.Cluster.Leader(limit)
	if err != nil {
		return err
	}
	elected := time.Now()
	for _, t := range s.TServers {
		if err := t.WaitNewEvent(limit, elected); err != nil {
			return err
		}
	}
	told := time.Since(killed)
	for _, a := range s.Applications {
		if err := a.WaitNewEvent(limit, elected); err != nil {
			return err
		}
	}
	say("%s leads after %d ms; both T-Servers have all monitors back and new events after %d ms", next.ID, elected.Sub(killed).Milliseconds(), told.Milliseconds())
	if s.o.Protocol == BroadWorks {
		say("stopping an Application Server (it loses 70%% of its calls) ...")
		lost, took, err := s.failServer(limit)
		if err != nil {
			return err
		}
		say("the switch lost %d calls; all devices were resynced after %d ms", lost, took.Milliseconds())
	}
	return s.report(limit, say)
}

// report compares the truths, and is an error if they differ.
func (s *Scene) report(ctx context.Context, say func(string, ...any)) error {
	v, err := Compare(ctx, s.Sides())
	if err != nil {
		return err
	}
	for _, t := range s.TServers {
		r := t.Report()
		say("%s: %d events, %d duplicates within the replay window, %d protocol violations", t.Name(), r.Events, r.Repeats, r.FaultN)
		v.Desync = append(r.Faults, v.Desync...)
	}
	for _, a := range s.Applications {
		r := a.Report()
		say("%s: %d events, %d protocol violations", a.Name(), r.Events, r.FaultN)
		v.Desync = append(r.Faults, v.Desync...)
	}
	if s.oracle != nil {
		r := s.oracle.Check(time.Now().Add(-underWayTime))
		say("relay: %d events equal the switch's, element by element; %d differences", r.Compared, len(r.Problems))
		v.Desync = append(v.Desync, r.Problems...)
	}
	say("%s", v)
	if len(v.Desync) > 0 {
		say("%s", v.Summary(10))
	}
	if err := v.Err(); err != nil {
		return fmt.Errorf("the drill failed: %w", err)
	}
	return nil
}
