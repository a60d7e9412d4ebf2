package ctl

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func traceCommand() *cli.Command {
	about := func(name, argument, usage, example string, set func(q *apipb.TraceRequest, to string)) *cli.Command {
		return &cli.Command{
			Name: name, Usage: usage, ArgsUsage: argument,
			Description: "Prints one line per message: time, node, direction, message name, Holdline's and the switch's call\n" +
				"ID, device and details. All nodes are queried, and copies from standby links are omitted. External\n" +
				"numbers, digits and call data are masked unless --numbers is given. Passwords are never shown.\n\n" +
				examples("linkctl trace "+name+" "+example, "linkctl trace "+name+" --follow "+example, "linkctl trace "+name+" --full --last 30s "+example),
			Flags: []cli.Flag{
				&cli.DurationFlag{Name: "last", Value: 10 * time.Minute, Usage: "start this far back (0 = the oldest retained message)"},
				&cli.BoolFlag{DisableDefaultText: true, Name: "follow", Usage: "print new messages until interrupted"},
				&cli.BoolFlag{DisableDefaultText: true, Name: "full", Usage: "show every field of each message"},
				numbersFlag(),
				&cli.BoolFlag{DisableDefaultText: true, Name: "standby", Usage: "include messages from standby links"},
				&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
				newestFlag("past messages"),
			},
			Action: do(func(ctx context.Context, c *cmd) error {
				q := &apipb.TraceRequest{
					Switch: c.String("switch"), LastMs: c.Duration("last").Milliseconds(), Most: uint32(c.Uint("limit")), Follow: c.Bool("follow"),
					Fields: c.Bool("full"), Numbers: c.Bool("numbers"), Standby: c.Bool("standby"),
				}
				set(q, c.Args().First())
				return (&tracer{cmd: c, q: q}).run(ctx)
			}),
		}
	}
	return &cli.Command{
		Name:  "trace",
		Usage: "trace messages exchanged with switches and clients",
		Subcommands: []*cli.Command{
			about("dn", "NUMBER", "trace a device", "1042", func(q *apipb.TraceRequest, to string) { q.Device = to }),
			about("call", "ID", "trace a call, by Holdline's or the switch's call ID", "4711", func(q *apipb.TraceRequest, to string) { q.Call = to }),
			about("client", "NAME", "trace a client, by name or address", "ts-a", func(q *apipb.TraceRequest, to string) { q.Client = to }),
			about("link", "NAME", "trace a CTI link", "pbx1-a", func(q *apipb.TraceRequest, to string) { q.Link = to }),
		},
	}
}

func numbersFlag() cli.Flag {
	return &cli.BoolFlag{DisableDefaultText: true, Name: "numbers", Usage: "unmask external numbers, digits and call data"}
}

func newestFlag(what string) cli.Flag {
	return &cli.UintFlag{Name: "limit", Value: 1000, Usage: "show the newest `N` " + what}
}

// tracer reads a trace, over one stream after another if it follows it.
type tracer struct {
	*cmd
	q     *apipb.TraceRequest
	lines int
	since []string // how far back each node remembers
	live  bool
}

// traceAttempts bounds the streams of a trace without --follow, which must end even if each one breaks.
const traceAttempts = 3

func (t *tracer) run(ctx context.Context) error {
	for pause, attempt := rewatchFirst, 1; ; attempt++ {
		last := t.lines
		err := t.api.Trace(ctx, t.q, t.take)
		var broken *api.Broken
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !t.q.Follow && (err == nil || attempt == traceAttempts), err != nil && !errors.As(err, &broken) && !(t.live && errors.Is(err, api.ErrUnreachable)):
			return err
		}
		if t.lines > last {
			pause = rewatchFirst
		}
		select { // as watch does
		case <-time.After(pause):
			pause = min(2*pause, rewatchLast)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (t *tracer) take(r *apipb.TraceResponse) error {
	for _, n := range r.Nodes {
		switch {
		case n.Error != "":
			fmt.Fprintf(t.std.Err, "linkctl: no trace from %s: %s\n", clean(n.Node), clean(n.Error))
		case !t.live:
			t.since = append(t.since, clean(n.Node)+" "+or(timeOfDay(n.SinceMs), "(empty)"))
		}
	}
	for _, m := range r.Messages {
		t.lines++
		t.q.AfterMs, t.q.LastMs = m.TimeMs+1, 0
		if err := t.out.next(reply{objectOf(m), func(s *screen) { showMessage(s, m) }}); err != nil {
			return err
		}
	}
	if r.Live && !t.live {
		t.live = true
		if t.lines == 0 {
			fmt.Fprintln(t.std.Err, "linkctl: no matching messages. The nodes' traces begin at:", strings.Join(t.since, ", "))
		}
	}
	return nil
}

// timeOfDay is a time as the operator's clock shows it, without the day.
func timeOfDay(ms int64) string {
	clock := when(ms).local()
	return clock[min(len(clock), len("2006-01-02 ")):]
}

func showMessage(s *screen, m *apipb.TraceMessage) {
	way := "%s →"
	if m.Sent {
		way = "→ %s"
	}
	text := m.Text
	if !strings.HasPrefix(m.Name, m.Answers) {
		text = strings.TrimSuffix("to "+m.Answers+", "+text, ", ")
	}
	who := or(m.Link, m.Client)
	if host, _, _ := net.SplitHostPort(m.Peer); who == host { // several may come from there
		who = m.Peer
	}
	if m.Standby {
		text = strings.TrimPrefix(text+", standby", ", ")
	}
	call := unless0(m.Call)
	if m.SwitchCall != "" {
		call += "/" + m.SwitchCall
	}
	s.linef("%s  %-3s %-18s %-22s %-12s %-7s %s", timeOfDay(m.TimeMs), m.Node, fmt.Sprintf(way, who), m.Name, call, m.Device, text)
	for _, f := range m.Fields {
		s.linef("    %s  %s", f.Name, f.Value)
	}
}
