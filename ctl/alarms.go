package ctl

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func alarmsCommand() *cli.Command {
	return &cli.Command{
		Name:  "alarms",
		Usage: "list active alarms",
		Description: "A finding of linkctl status becomes an alarm after it has lasted a few seconds. Any node responds,\n" +
			"with or without a leader. docs/guides/monitoring.md explains each alarm.\n\n" +
			examples("linkctl alarms", "linkctl alarms --history", "linkctl alarms --follow"),
		Flags: []cli.Flag{
			&cli.BoolFlag{DisableDefaultText: true, Name: "history", Usage: "include cleared alarms (about the last 500)"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "follow", Usage: "print alarms as they are raised or cleared, until interrupted"},
		},
		Action: do(alarms),
	}
}

func alarms(ctx context.Context, c *cmd) error {
	if c.Bool("follow") {
		return followAlarms(ctx, c)
	}
	r, err := c.api.Alarms(ctx, &apipb.AlarmsRequest{})
	if err != nil {
		return err
	}
	if !c.Bool("history") {
		r.Alarms = slices.DeleteFunc(r.Alarms, func(a *apipb.AlarmInfo) bool { return a.ClearedMs != 0 })
	}
	return c.out.show(&listing[*apipb.AlarmInfo]{
		applied: appliedOf(r.Applied), name: "alarms", rows: r.Alarms,
		titles: "RAISED CLEARED HEALTH ALARM OBJECT TEXT REMEDY",
		row: func(a *apipb.AlarmInfo, _ when) []string {
			todo := a.Todo
			if a.ClearedMs != 0 {
				todo = ""
			}
			return []string{when(a.RaisedMs).local(), when(a.ClearedMs).local(), a.Health, a.Name, a.Object, a.Text, todo}
		},
	})
}

// alarmsEvery is the time between two questions for what has changed.
const alarmsEvery = time.Second

// followAlarms shows what is raised, and then each change once, whichever node answers. It
// goes on through failures.
func followAlarms(ctx context.Context, c *cmd) error {
	type change struct {
		name, object    string
		raised, cleared int64
	}
	shown := make(map[change]bool)
	tick := time.NewTicker(alarmsEvery)
	defer tick.Stop()
	for first, lost := true, false; ; {
		r, err := c.api.Alarms(ctx, &apipb.AlarmsRequest{})
		if err != nil && !lost && ctx.Err() == nil {
			fmt.Fprintf(c.std.Err, "linkctl: %s; retrying\n", told(err))
		}
		lost = err != nil
		for _, a := range r.GetAlarms() {
			now := change{a.Name, a.Object, a.RaisedMs, a.ClearedMs}
			known := shown[now] || first && a.ClearedMs != 0
			shown[now] = true
			if known {
				continue
			}
			if err := c.out.next(reply{objectOf(a), func(s *screen) { showAlarm(s, a) }}); err != nil {
				return err
			}
		}
		first = first && lost
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func showAlarm(s *screen, a *apipb.AlarmInfo) {
	what, at := a.Health, a.RaisedMs
	if a.ClearedMs != 0 {
		what, at = "cleared", a.ClearedMs
	}
	s.linef("%s  %-9s  %s", when(at).local(), what, a.Text)
	if a.Todo != "" && a.ClearedMs == 0 {
		s.linef("  %s", a.Todo)
	}
}
