package commands

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/cmd/bench/scale"
)

// Options say which programs run which paths.
type Options struct {
	Linkd, Linkctl string
	Dir            string // for the nodes' and linkctl's files
	Paths          []Path
	Rounds         int           // of a path that can be repeated
	Traffic        time.Duration // before the first path, to fill the feed and the trace
	// Profiles, unless empty, is the directory for CPU profiles of the paths. Linkd is then ../linkdprofile.
	Profiles string
	Say      func(format string, args ...any)
}

// Size is that of a centre.
type Size struct {
	Name   string  `json:"name"`
	Agents int     `json:"agents"`
	Rate   float64 `json:"calls_per_second"`
	Ended  int     `json:"ended_calls"`
	Rows   int     `json:"imported_dns"`
}

// Sizes are the centres that can be measured.
var Sizes = []Size{
	{Name: "tenth", Agents: 4800, Rate: 20, Ended: 60_000, Rows: 10_000},
	{Name: "full", Agents: 48_000, Rate: 200, Ended: 600_000, Rows: 100_000},
}

// Figure is the cost of one path: the median of its rounds.
type Figure struct {
	Path    string     `json:"path"`
	Line    string     `json:"line"`
	Node    measure.MS `json:"node_ms"`
	Linkctl measure.MS `json:"linkctl_ms"`
	Bytes   int        `json:"output_bytes"`
	Error   string     `json:"error,omitempty"`
}

// Measured is the outcome of one pair of programs.
type Measured struct {
	Figures []Figure `json:"figures"`
	// Traffic is nil if no path needs the centre.
	Traffic *scale.Result `json:"traffic,omitempty"`
}

// Run measures the paths in a centre of one size. A path that fails has its error in its figure.
func Run(ctx context.Context, o Options, size Size) (m Measured, err error) {
	s := &site{Options: o, size: size}
	defer s.close()
	for i, p := range o.Paths {
		if i == 0 || p.stage != o.Paths[i-1].stage {
			if err := s.enter(ctx, p.stage); err != nil {
				return m, fmt.Errorf("set up the node for %s: %w", p.Name, err)
			}
		}
		f, err := s.measure(ctx, p)
		if ctx.Err() != nil {
			return m, ctx.Err()
		}
		if err != nil {
			f.Error = err.Error()
		}
		o.Say("%s: %s: node %.0f ms, linkctl %.0f ms %s", size.Name, p.Name, f.Node, f.Linkctl, f.Error)
		m.Figures = append(m.Figures, f)
	}
	m.Traffic = s.traffic
	return m, nil
}

// slowRound is the node's CPU time above which a path is not repeated.
const slowRound = time.Second

func (s *site) measure(ctx context.Context, p Path) (Figure, error) {
	f := Figure{Path: p.Name, Line: p.action.line}
	if s.Profiles != "" {
		defer s.profile(ctx, p)()
	}
	var node, own []time.Duration
	for range s.Rounds {
		used, o, err := s.round(ctx, p)
		if err != nil {
			return f, err
		}
		node, own, f.Bytes = append(node, used), append(own, o.linkctl), len(o.output)
		if p.once || used > slowRound {
			break
		}
	}
	f.Node, f.Linkctl = median(node), median(own)
	return f, nil
}

func median(all []time.Duration) measure.MS {
	slices.Sort(all)
	return measure.Milliseconds(all[(len(all)-1)/2])
}

// round runs a path once, and returns the node's CPU time until it is idle again.
func (s *site) round(ctx context.Context, p Path) (used time.Duration, o outcome, err error) {
	s.rounds++
	if err := s.unmeasured(ctx, p.prepare); err != nil {
		return 0, o, err
	}
	if !s.stillStarting {
		s.awaitIdle(ctx)
		s.counted = s.nodeTime()
	}
	s.stillStarting = false
	if o, err = p.action.run(ctx, s); err != nil {
		return 0, o, err
	}
	end := s.nodeTime()
	if !s.stillStarting {
		end = s.awaitIdle(ctx)
	}
	used, s.counted = end-s.counted, end
	return used, o, s.unmeasured(ctx, p.undo)
}

func (s *site) unmeasured(ctx context.Context, arguments string) (err error) {
	if arguments != "" {
		_, err = linkctl(arguments).run(ctx, s)
	}
	return err
}

func (s *site) nodeTime() time.Duration { return measure.ProcessTime(s.node.PID()) }

// A node is idle if it uses less than idleTime of CPU time in idleWindow.
const idleWindow, idleTime = 100 * time.Millisecond, 8 * time.Millisecond

// idleLimit ends the wait for a node that stays busy.
const idleLimit = 30 * time.Second

// awaitIdle returns the node's CPU time at the moment when it has become idle.
func (s *site) awaitIdle(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, idleLimit)
	defer cancel()
	for {
		before := s.nodeTime()
		if sleep(ctx, idleWindow) != nil || s.nodeTime()-before < idleTime {
			return before
		}
	}
}

// profileLength is that of a path's profile, however long the path takes.
const profileLength = 8 * time.Second

// profile starts a CPU profile of the node, and returns the function that waits for its end.
func (s *site) profile(ctx context.Context, p Path) (wait func()) {
	taken := make(chan error)
	go func() {
		taken <- s.cluster.TakeProfiles(ctx, nil, "profile", profileLength, filepath.Join(s.Profiles, "profile-"+p.Name))
	}()
	return func() {
		if err := <-taken; err != nil {
			s.Say("%s has no profile: %v", p.Name, err)
		}
	}
}
