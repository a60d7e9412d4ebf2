package ctl

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show cluster health",
		Description: "Queries every member, and says which loss of a node, link or site the cluster would survive.\n" +
			"Problems follow, marked with ! and with a remedy, and then the leader, members, switches and links.\n" +
			"Exits with 5 if the cluster is degraded or unhealthy, and with 4 if there is no leader.\n" +
			"With --clients, it also exits with 5 if a switch has lost all its required clients with their nodes,\n" +
			"or has had none for 45 s while the nodes refuse an unknown client.\n\n" +
			"With --wait, it exits with 0 as soon as any one node could be lost without losing events, whatever\n" +
			"the health, except for a split brain. After --timeout, here 2m by default, it names what is missing and fails.\n" +
			"It also waits until every edge serves, and for a minute after an edge's start, until its clients are back.\n" +
			"A client that stays absent causes a warning, or with --clients a failure. One that has never\n" +
			"connected fails only if --client names it.\n\n" +
			examples("linkctl status", "linkctl status --watch 2s", "linkctl status --wait --clients --timeout 5m", "linkctl --json status"),
		Flags: []cli.Flag{
			&cli.DurationFlag{Name: "watch", Usage: "refresh every `TIME` until interrupted"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "wait", Usage: "wait until a node could be lost without losing events, as in a rolling restart"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "clients", Usage: "also fail if required CSTA or Cisco clients are not served"},
			&cli.StringSliceFlag{Name: "client", Usage: "also fail unless the CSTA or Cisco clients with these `NAMES` are attached"},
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
	switch {
	case slices.Contains(c.StringSlice("client"), ""):
		return usagef("--client: name a client, as linkctl client list does")
	case every > 0 && c.Bool("wait"):
		return usagef("use either --watch or --wait")
	case c.Bool("wait"):
		return awaitRedundancy(ctx, c)
	case every > 0:
		return watchStatus(ctx, c, every)
	}
	v, err := fetchStatus(ctx, c)
	if err != nil {
		return err
	}
	if err := c.out.show(v); err != nil {
		return err
	}
	v.warnOfUnseenClients(c)
	v.warnOfTrials(c)
	return v.result()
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
	withClients  bool     // the clients count for the first word and the exit status
	namedClients []string // they must be attached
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
	o := object{{"health", v.Health}, {"verdict", objectOf(v.Verdict)}, {"survival", survival}, {"problems", problems}, {"findings", objectsOf(v.Findings)}, {"applied", v.applied}}
	o = append(o, objectOf(v.StatusResponse)...)
	return append(o, object{{"links", objectsOf(v.Links)}, {"links_error", ""}, {"counters", counters}}...).MarshalJSON()
}

func fetchStatus(ctx context.Context, c *cmd) (*statusView, error) {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	if r.Verdict == nil {
		return nil, fmt.Errorf("node %s sends no verdict: use the linkctl of its version", r.Applied.GetNode())
	}
	return &statusView{
		StatusResponse: r, applied: appliedOf(r.Applied),
		showCounters: c.Bool("counters"), withClients: c.Bool("clients"), namedClients: c.StringSlice("client"),
	}, nil
}

// health is the first word of the output.
func (v *statusView) health() string {
	if v.withClients {
		return v.Verdict.HealthWithClients
	}
	return v.Health
}

// result is the error for the exit status.
func (v *statusView) result() error {
	switch unattached := v.unattachedClients(); {
	case v.health() == "no_leader":
		return statusError{exitNoLeader, "no leader"}
	case unattached != "":
		return statusError{exitUnhealthy, unattached}
	case v.health() != "ok":
		return statusError{exitUnhealthy, fmt.Sprintf("%s: %s", v.health(), english.Plural(len(v.Verdict.Problems), "problem"))}
	}
	return nil
}

// unattachedClients names the clients of --client that are not attached, or is empty.
func (v *statusView) unattachedClients() string {
	isAttached := func(name string) bool { return slices.Contains(v.Verdict.AttachedClients, name) }
	names := slices.DeleteFunc(slices.Clone(v.namedClients), isAttached)
	if len(names) == 0 {
		return ""
	}
	return "these clients have no attached session: " + english.SomeOf(names, 5) + "; check their links, and their names in linkctl client list"
}

// warnOfTrials is for the check of a cut-over, which an attached client passes although it can control no call.
func (v *statusView) warnOfTrials(c *cmd) {
	if len(v.namedClients) == 0 {
		return
	}
	for _, sw := range v.Switches {
		if sw.Trial {
			fmt.Fprintf(c.std.Err, "linkctl: warning: switch %[1]s is on trial, and rejects call control; for a cut-over, run linkctl trial end %[1]s\n", clean(sw.Name))
		}
	}
}

// warnOfUnseenClients names the clients that --clients does not check.
func (v *statusView) warnOfUnseenClients(c *cmd) {
	if names := v.Verdict.UnseenClients; v.withClients && len(names) > 0 {
		fmt.Fprintf(c.std.Err, "linkctl: warning: these clients have not connected yet: %s; require one with --client NAME\n", clean(english.SomeOf(names, 5)))
	}
}
