package ctl

import (
	"context"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func linksCommand() *cli.Command {
	return &cli.Command{
		Name:  "links",
		Usage: "list and manage CTI links",
		Description: "Lists each link on each node: active or spare on the leader, standby on followers. Hot standby links\n" +
			"and spares hold the same monitors as the active link; MISMATCHES counts the events in which they\n" +
			"differed from it. VIA names the node that tunnels a link that the leader cannot reach\n" +
			"directly.\n\n" +
			examples("linkctl links", "linkctl links --json"),
		Action: do(links),
		Subcommands: []*cli.Command{
			changeLink(apipb.ChangeLinkRequest_ENABLE, "enable", "enabled", "enable a link", ""),
			changeLink(apipb.ChangeLinkRequest_DISABLE, "disable", "disabled", "disable a link",
				"An active link is read until another link has taken over, if there is one, so no event is lost."),
			changeLink(apipb.ChangeLinkRequest_SWITCH, "switch", "active", "make this link the active link",
				"The previous link is read until this one has taken over, so no event is lost. This link stays active\n"+
					"until it fails or the leader changes; automatic failback does not replace it."),
			changeLink(apipb.ChangeLinkRequest_RESTART, "restart", "restarted", "close and reopen a link",
				"Acts on the leader unless --node is given. If the link is active, a spare or another node takes over."),
			addLinkCommand(),
			moveLinkCommand(),
			removeLinkCommand(),
		},
	}
}

func links(ctx context.Context, c *cmd) error {
	r, err := c.api.Links(ctx, &apipb.LinksRequest{Local: c.stale})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.LinkInfo]{
		applied: appliedOf(r.Applied), name: "links", rows: r.Links,
		titles: "SWITCH LINK NODE STATE PRIORITY SYSTEM EPOCH MONITORS IN-FLIGHT FACTS REQUESTS ROUND-TRIP MISMATCHES SINCE LOSSES FAILED VIA ADDRESS ERROR",
		row: func(l *apipb.LinkInfo, now when) []string {
			return []string{l.Switch, l.Name, l.Node, l.State, number(l.Priority), l.SystemStatus, unless0(l.Epoch), number(l.Monitors),
				number(l.InFlight), number(l.Facts), number(l.Requests), roundTrip(l), unless0(l.Mismatches), when(l.SinceMs).age(now),
				unless0(l.Losses), when(l.FailedMs).age(now), l.Via, l.Address, l.LastError}
		},
	})
}

// changeLink is a command that changes one link; done is what the link is then.
func changeLink(action apipb.ChangeLinkRequest_Action, name, done, usage, more string) *cli.Command {
	c := &cli.Command{
		Name: name, Usage: usage, ArgsUsage: "LINK",
		Description: strings.TrimSpace(more + "\n\n" + examples("linkctl links "+name+" pbx1-b")),
	}
	switch action {
	case apipb.ChangeLinkRequest_RESTART:
		c.Flags = []cli.Flag{&cli.StringFlag{Name: "node", Usage: "node `ID` (default: the leader)"}}
	case apipb.ChangeLinkRequest_DISABLE:
		c.Flags = []cli.Flag{&cli.BoolFlag{DisableDefaultText: true, Name: "force", Usage: "disable it even if the switch has no other working link"}}
	}
	c.Action = do(func(ctx context.Context, c *cmd) error {
		r, err := c.api.ChangeLink(ctx, &apipb.ChangeLinkRequest{Link: c.Args().First(), Action: action, Node: c.String("node"), Force: c.Bool("force")})
		if err != nil {
			return err
		}
		return c.out.show(reply{
			object{{"link", r.Link}, {"switch", r.Switch}, {"action", name}, {"already", r.Already}, {"node", r.Node}, {"active", r.Active}},
			func(s *screen) {
				if r.Already {
					s.linef("%s is already %s", r.Link, done)
				} else {
					s.linef("%s is %s on node %s", r.Link, done, r.Node)
				}
				switch {
				case r.Active == "":
					s.linef("switch %s has no active link", r.Switch)
				case len(r.Servers) > 0:
					s.linef("servers of switch %s that are up now: %s", r.Switch, strings.Join(r.Servers, ", "))
				case r.Active != r.Link:
					s.linef("the active link of switch %s is %s", r.Switch, r.Active)
				}
			},
		})
	})
	return c
}

func roundTrip(l *apipb.LinkInfo) string {
	if l.RoundTripUs == 0 {
		return ""
	}
	return (time.Duration(l.RoundTripUs) * time.Microsecond).String()
}
