package ctl

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func watchCommand() *cli.Command {
	return &cli.Command{
		Name:  "watch",
		Usage: "stream state changes from the feed",
		Description: "Prints each change as it is committed, until interrupted. If the node fails, linkctl resumes on\n" +
			"another node at the last position, without gaps or duplicates. If the feed no longer holds that\n" +
			"position, linkctl reports the gap and continues.\n\n" +
			examples("linkctl watch", "linkctl watch --switch pbx1 --device 2001", "linkctl watch --json --after 184201.1"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			&cli.StringFlag{Name: "device", Usage: "filter by device"},
			&cli.Uint64Flag{Name: "call", Usage: "filter by call `ID`"},
			&cli.StringSliceFlag{Name: "kind", Usage: "filter by record `KINDS`, separated by commas: " + strings.Join(api.WatchKinds(), ", ")},
			&cli.StringFlag{Name: "after", Usage: "start after this feed `POSITION` (default: now)"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "from-start", Usage: "start at the oldest record in the feed"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "records", Usage: "with --json, include each full record, with numbers and user data"},
		},
		Action: do(watch),
	}
}

// How long linkctl waits before it asks again: twice as long each time.
const (
	rewatchFirst = 200 * time.Millisecond
	rewatchLast  = 2 * time.Second
)

func watch(ctx context.Context, c *cmd) error {
	if c.String("after") != "" && c.Bool("from-start") {
		return usagef("--after and --from-start are mutually exclusive")
	}
	if err := api.CheckWatchKinds(c.StringSlice("kind")); err != nil {
		return usagef("--kind: %v", err)
	}
	w := &watcher{cmd: c, q: &apipb.WatchRequest{
		Switch: c.String("switch"), Device: c.String("device"), Call: c.Uint64("call"), Kinds: c.StringSlice("kind"),
		After: c.String("after"), FromStart: c.Bool("from-start"), Records: c.Bool("records"),
	}}
	for pause := rewatchFirst; ; {
		w.seen = false
		err := w.api.Watch(ctx, w.q, w.take)
		if w.seen {
			pause = rewatchFirst
		}
		if err := w.judge(ctx, err); err != nil {
			return err
		}
		select {
		case <-time.After(pause):
			pause = min(2*pause, rewatchLast)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// watcher follows the feed over one stream after another.
type watcher struct {
	*cmd
	q     *apipb.WatchRequest
	began bool // some stream has begun
	lost  bool // and broke, which was said
	seen  bool // the present stream has begun
}

func (w *watcher) take(e *apipb.WatchEvent) error {
	if !w.seen && w.lost {
		w.lost = false
		fmt.Fprintln(w.std.Err, "linkctl: reconnected, resuming after", clean(or(w.q.After, "now")))
	}
	if e.Kind == "" && !e.CursorTooOld && !w.began {
		w.explainEmpty(e.Text)
	}
	w.seen, w.began = true, true
	if e.CursorTooOld {
		fmt.Fprintf(w.std.Err, "linkctl: cursor too old: the records after %s are no longer available; resuming at %s. linkctl calls and linkctl dn list show the current state\n",
			clean(or(w.q.After, "the beginning")), clean(e.Position))
	}
	if e.Position != "" {
		w.q.After, w.q.FromStart = e.Position, false
	}
	if e.Kind == "" && !(e.CursorTooOld && w.out.json) {
		return nil // only a position
	}
	return w.out.next(reply{objectOf(e), func(s *screen) { showEvent(s, e) }})
}

// judge tells whether to try again: yes, once a stream has begun, unless a node
// says that the question is wrong.
func (w *watcher) judge(ctx context.Context, err error) error {
	var (
		broken *api.Broken
		failed *api.Error
	)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil, errors.As(err, &broken):
	case errors.As(err, &failed) && w.began && (errors.Is(err, api.ErrUnreachable) || errors.Is(err, api.ErrNoLeader)):
	default:
		return err
	}
	if !w.lost {
		w.lost = true
		reason := "the node closed the stream"
		if err != nil {
			reason = told(err)
		}
		fmt.Fprintf(w.std.Err, "linkctl: %s; retrying\n", reason)
	}
	return nil
}

func showEvent(s *screen, e *apipb.WatchEvent) {
	said := []string{or(e.Event, e.Kind)}
	if e.Cause != "" {
		said = append(said, "("+e.Cause+")")
	}
	if e.Reconstructed {
		said = append(said, "[reconstructed]")
	}
	if e.Text != "" && e.Text != "null" { // the state of a connection that has ended
		said = append(said, e.Text)
	}
	clock := when(e.TimeMs).local()
	if len(clock) > 11 {
		clock = clock[11:]
	}
	s.linef("%s  %-12s  %-8s  %-6s  %-10s  %s", clock, e.Position, e.Switch, unless0(e.Call), e.Device, strings.Join(said, " "))
}
