package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show cluster health",
		Description: "Queries every member, and says which loss of a node, link or site the cluster would survive.\n" +
			"Then shows the leader, members, switches, links and totals. Problems are listed\n" +
			"last, marked with ! and followed by a remedy. Exits with 5 if the cluster is degraded or unhealthy,\n" +
			"and with 4 if there is no leader.\n\n" +
			examples("linkctl status", "linkctl status --watch 2s", "linkctl --json status"),
		Flags: []cli.Flag{
			&cli.DurationFlag{Name: "watch", Usage: "refresh every `TIME` until interrupted"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "counters", Usage: "include the responding node's counters"},
		},
		Action: do(status),
	}
}

func status(ctx context.Context, c *cmd) error {
	every := c.Duration("watch")
	if c.IsSet("watch") && every <= 0 {
		return usagef("--watch %s: use a positive duration, such as 2s", every)
	}
	if every > 0 {
		return watchStatus(ctx, c, every)
	}
	v, err := fetchStatus(ctx, c)
	if err != nil {
		return err
	}
	if err := c.out.show(v); err != nil {
		return err
	}
	return v.verdict()
}

// watchStatus goes on through failures: it is what one looks at during them.
func watchStatus(ctx context.Context, c *cmd, every time.Duration) error {
	tick := time.NewTicker(every)
	defer tick.Stop()
	between := ""
	if isTerminal(c.std.Out) {
		between = "\x1b[H\x1b[2J" // home, clear
	}
	for ; ; between = or(between, "\n") {
		v, err := fetchStatus(ctx, c)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if !c.out.json {
			fmt.Fprint(c.std.Out, between)
		}
		if err != nil {
			fmt.Fprintf(c.std.Err, "linkctl: %s\n", told(err))
		} else if err := c.out.next(v); err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// statusView is what the node that answered makes of the cluster.
type statusView struct {
	*apipb.StatusResponse
	applied      applied
	showCounters bool
}

// MarshalJSON writes the judgement first.
func (v *statusView) MarshalJSON() ([]byte, error) {
	counters := map[string]uint64{}
	for _, n := range v.Counters {
		counters[n.Name] = n.Value
	}
	problems := each(v.Findings, (*apipb.Finding).GetText)
	var survival any // null from a node that cannot tell
	if v.Survival != nil {
		survival = objectOf(v.Survival)
	}
	o := object{{"health", v.Health}, {"survival", survival}, {"problems", problems}, {"findings", objectsOf(v.Findings)}, {"applied", v.applied}}
	o = append(o, objectOf(v.StatusResponse)...)
	return append(o, object{{"links", objectsOf(v.Links)}, {"links_error", ""}, {"counters", counters}}...).MarshalJSON()
}

func fetchStatus(ctx context.Context, c *cmd) (*statusView, error) {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	if r.Health == "" {
		c.judgeOld(ctx, r)
	}
	return &statusView{StatusResponse: r, applied: appliedOf(r.Applied), showCounters: c.Bool("counters")}, nil
}

// verdict is what the command exits with.
func (v *statusView) verdict() error {
	switch v.Health {
	case "ok":
		return nil
	case "no_leader":
		return statusError{exitNoLeader, "no leader"}
	}
	problems := slices.DeleteFunc(slices.Clone(v.Findings), isNote)
	return statusError{exitUnhealthy, fmt.Sprintf("%s: %s", v.Health, plural(len(problems), "problem"))}
}

// isNote reports whether a finding leaves the cluster healthy.
func isNote(f *apipb.Finding) bool { return f.Health == "ok" }

// versionInEffect adds the cluster's version to a node's while an upgrade is unfinished. Version
// 0.N has feature level N.
func versionInEffect(version string, level uint64) string {
	var minor uint64
	if _, err := fmt.Sscanf(version, "0.%d.", &minor); err != nil || level == 0 || level >= minor {
		return version
	}
	return fmt.Sprintf("%s, running as 0.%d until every node is upgraded", version, level)
}

func (v *statusView) text(s *screen) {
	leader := "no leader"
	if v.Leader != "" {
		leader = strings.TrimSpace("leader " + v.Leader + " " + v.LeaderAddress)
	}
	cluster := fmt.Sprintf("%s  term %d  cluster %s", leader, v.applied.Term, v.applied.ClusterID)
	s.word("HEALTH", v.Health) // scripts read the first word
	if v.Survival != nil {
		s.linef("  %s", v.Survival.Text)
		s.linef("%s", cluster)
	} else {
		s.linef("  %s", cluster)
	}
	if v.EdgeHealth != "" {
		s.linef("edges %s", v.EdgeHealth)
	}
	s.linef("calls %d  sessions %d  monitors %d  intents %d  streams %d", v.Calls, v.Sessions, v.Monitors, v.Intents, v.Streams)
	at, version := fmt.Sprint(v.applied.Index), v.Version
	if when := v.applied.Time.local(); when != "" {
		at += ", " + when
	}
	if v.Leader != "" && v.applied.ClusterID != "" { // otherwise the node's level may be outdated
		version = versionInEffect(version, uint64(v.Level))
	}
	s.linef("reported by %s at Raft index %s; version %s", v.applied.Node, at, version)
	s.gap()
	membersTable(s, v.Members)
	if len(v.Switches) > 0 {
		s.gap()
		s.table("SWITCH STATUS LINK EPOCH NODE DEVICES MONITORED STANDBY COVERED UNVERIFIED CALLS SINCE REASON", each(v.Switches, func(w *apipb.SwitchStatus) []string {
			return []string{w.Name, w.Status, linksInUse(w), unless0(w.Epoch), w.Node, number(w.Devices), number(w.Monitored), w.Standby, number(w.Covered),
				number(w.Unverified), number(w.Calls), when(w.SinceMs).age(v.applied.now), w.Reason}
		}))
	}
	serversTable(s, v.Switches, v.applied.now)
	if len(v.Links) > 0 {
		s.gap()
		linksTable(s, v.Links, v.applied.now)
	}
	if v.showCounters && len(v.Counters) > 0 {
		s.gap()
		s.table("COUNTER VALUE", each(v.Counters, func(n *apipb.Counter) []string { return []string{n.Name, number(n.Value)} }))
	}
	if len(v.Findings) > 0 {
		s.gap()
	}
	for _, f := range v.Findings {
		mark := "!"
		if isNote(f) {
			mark = "note:"
		}
		s.linef("%s %s", mark, f.Text)
		if f.Todo != "" {
			s.linef("  %s", f.Todo)
		}
	}
}
