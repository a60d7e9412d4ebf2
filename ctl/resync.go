package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func resyncCommand() *cli.Command {
	return &cli.Command{
		Name:  "resync",
		Usage: "reconcile call state with the switches",
		Description: "Takes a snapshot of every device (or one), clears stuck connections and adds missed ones. The resync\n" +
			"runs on the leader and continues if linkctl is interrupted. Exits with 5 if some devices could not\n" +
			"be reconciled.\n\n" +
			examples("linkctl resync", "linkctl resync --switch pbx1 --device 2001", "linkctl resync --follow"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "resync one switch (default: all)"},
			&cli.StringFlag{Name: "device", Usage: "resync one device; requires --switch if there are several switches"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "follow", Usage: "show the running resync instead of starting one"},
		},
		Action: do(resync),
	}
}

// refollow is how long linkctl waits before it takes up a broken stream.
const refollow = 200 * time.Millisecond

func resync(ctx context.Context, c *cmd) error {
	q := &apipb.ResyncRequest{Switch: c.String("switch"), Device: c.String("device"), FollowOnly: c.Bool("follow")}
	if q.Device != "" {
		var err error
		if q.Switch, err = c.theSwitch(ctx); err != nil {
			return err
		}
	}
	run := &resyncRun{cmd: c, bar: newProgress(c.std.Err, c.out.json)}
	err := run.follow(ctx, q)
	run.bar.end()
	if !c.out.json && len(run.last) > 0 {
		if err := c.out.show(reply{screen: run.table}); err != nil {
			return err
		}
	}
	switch {
	case ctx.Err() != nil:
		fmt.Fprintln(c.std.Err, "linkctl: the resync continues; follow it with linkctl resync --follow")
		return ctx.Err()
	case err != nil:
		return err
	case len(run.last) == 0:
		fmt.Fprintln(c.std.Err, "linkctl: no resync is running")
		return nil
	}
	return run.verdict()
}

// resyncRun is what one command has seen of a resync.
type resyncRun struct {
	*cmd
	bar  *progress
	last []*apipb.ResyncProgress // of each switch
}

// follow reads the progress until every switch is done, over as many streams as
// that takes.
func (r *resyncRun) follow(ctx context.Context, q *apipb.ResyncRequest) error {
	for {
		seen := false
		err := r.api.Resync(ctx, q, func(p *apipb.ResyncProgress) error {
			seen = true
			return r.take(p)
		})
		var broken *api.Broken
		switch {
		case err != nil && !errors.As(err, &broken):
			return err
		case err == nil && !r.unfinished():
			return nil
		case !seen:
			return errors.New("the resync finished while linkctl was disconnected: linkctl status shows how many devices are not resynced yet (UNVERIFIED)")
		}
		if broken != nil {
			fmt.Fprintf(r.std.Err, "linkctl: %s; reconnecting\n", told(broken))
		}
		q = &apipb.ResyncRequest{Switch: q.Switch, Device: q.Device, FollowOnly: true}
		select {
		case <-time.After(refollow):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (r *resyncRun) take(p *apipb.ResyncProgress) error {
	if i := slices.IndexFunc(r.last, func(o *apipb.ResyncProgress) bool { return o.Switch == p.Switch }); i >= 0 {
		r.last[i] = p
	} else {
		r.last = append(r.last, p)
	}
	r.bar.set("resync "+p.Switch, int(p.Done), int(p.Total))
	if r.out.json {
		return r.out.next(reply{object: objectOf(p)})
	}
	return nil
}

func (r *resyncRun) unfinished() bool {
	return slices.ContainsFunc(r.last, func(p *apipb.ResyncProgress) bool { return !p.Finished })
}

func (r *resyncRun) verdict() error {
	unsynced := uint64(0)
	var unheard []string
	for _, v := range r.last {
		if v.Error != "" {
			return statusError{exitFailed, "resync of " + v.Switch + ": " + v.Error}
		}
		unsynced += v.Unsynced
		unheard = append(unheard, v.Unheard...)
	}
	if unsynced > 0 {
		return statusError{exitUnhealthy, english.Plural(int(unsynced), "device") + " could not be reconciled"}
	}
	if len(unheard) > 0 {
		return statusError{exitUnhealthy, "not reconciled, because the switch does not report on them: " + strings.Join(unheard, ", ")}
	}
	return nil
}

// table shows how it ended.
func (r *resyncRun) table(s *screen) {
	s.table("SWITCH DEVICES DONE CLEARED FOUND UNSYNCED STATE ERROR", each(r.last, func(p *apipb.ResyncProgress) []string {
		state := "finished"
		switch {
		case p.Error != "":
			state = "failed"
		case !p.Finished:
			state = "running"
		}
		return []string{p.Switch, number(p.Total), number(p.Done), number(p.Cleared), number(p.Found), number(p.Unsynced), state, p.Error}
	}))
}
