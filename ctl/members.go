package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func membersCommand() *cli.Command {
	return &cli.Command{
		Name:  "members",
		Usage: "list and manage cluster members",
		Description: "Lists every member, including unreachable ones. A non-voter is a spare: it replaces a voter that has\n" +
			"been down for 10 minutes. To add or replace a node, write its files with linkd init --from and\n" +
			"start it: it joins by itself (docs/guides/operations.md).\n\n" +
			examples("linkctl members", "linkctl members --json"),
		Action: do(members),
		Subcommands: []*cli.Command{{
			Name:      "drain",
			Usage:     "drain a node for maintenance",
			ArgsUsage: "ID",
			Description: "A drained node keeps voting and replicating, but does not lead or serve clients. It stays drained\n" +
				"across restarts, until linkctl members undrain. Draining the last live voter that is not drained is\n" +
				"refused (exit status 6). Draining the leader waits for a standby, as linkctl leader transfer does.\n\n" +
				examples("linkctl members drain n2"),
			Action: do(func(ctx context.Context, c *cmd) error { return memberDrain(ctx, c, false) }),
		}, {
			Name:        "undrain",
			Usage:       "return a drained node to service",
			ArgsUsage:   "ID",
			Description: examples("linkctl members undrain n2"),
			Action:      do(func(ctx context.Context, c *cmd) error { return memberDrain(ctx, c, true) }),
		}, {
			Name:      "remove",
			Usage:     "remove a node from the cluster",
			ArgsUsage: "ID",
			Description: "The node stays out until you run linkd rejoin on its host. A node that is only down or has lost its\n" +
				"disk needs no removal: start it. A removal that would lose quorum is refused (exit status 6).\n" +
				"If the remaining voters would survive no further loss, it warns, and on a terminal it asks first.\n\n" +
				examples("linkctl members remove n4"),
			Flags:  []cli.Flag{&cli.BoolFlag{Name: "force", Usage: "remove it even if the remaining voters have no quorum"}, yesFlag()},
			Action: do(memberRemove),
		}},
	}
}

func memberDrain(ctx context.Context, c *cmd, back bool) error {
	var r *apipb.DrainMemberResponse
	err := c.awaitStandby(func(progressMS uint32) (err error) {
		r, err = c.api.DrainMember(ctx, &apipb.DrainMemberRequest{Id: c.Args().First(), Back: back, ProgressMs: progressMS})
		return err
	})
	if err != nil {
		return err
	}
	result, text := "drained", fmt.Sprintf("%s is drained until you run linkctl members undrain %s; the leader is %s", r.Id, r.Id, r.Leader)
	switch {
	case back:
		result, text = "put_back", r.Id+" is back in service"
	case r.Already:
		text = r.Id + " was already drained"
	}
	return c.out.show(reply{
		object{{"result", result}, {"id", r.Id}, {"already", r.Already}, {"leader", r.Leader}},
		func(s *screen) { s.linef("%s", text) },
	})
}

func memberRemove(ctx context.Context, c *cmd) error {
	if err := confirmRemoval(ctx, c); err != nil {
		return err
	}
	r, err := c.api.RemoveMember(ctx, &apipb.RemoveMemberRequest{Id: c.Args().First(), Force: c.Bool("force")})
	if err != nil {
		return err
	}
	result, text := "removed", fmt.Sprintf("%s was removed from the cluster, which now has %s", r.Id, english.Plural(int(r.Voters), "voter"))
	if r.Already {
		result, text = "no_member", r.Id+" is not a member; the members are "+strings.Join(r.Members, ", ")
	}
	return c.out.show(reply{
		object{{"result", result}, {"id", r.Id}, {"voters", r.Voters}},
		func(s *screen) { s.linef("%s", text) },
	})
}

func members(ctx context.Context, c *cmd) error {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{})
	if err != nil {
		return err
	}
	return c.out.show(reply{
		object{{"applied", appliedOf(r.Applied)}, {"leader", r.Leader}, {"members", objectsOf(r.Members)}},
		func(s *screen) {
			s.table("MEMBER SITE STATE VOTER SINCE BEHIND UNREACHED RAFT API HTTP VERSION ERROR", each(r.Members, func(m *apipb.Member) []string {
				var unreached []string
				for _, u := range m.Unreached {
					unreached = append(unreached, u.Id)
				}
				return []string{m.Id, m.Site, m.State, voterColumn(m), when(m.SinceMs).age(when(r.Applied.GetTimeMs())), behindColumn(m), strings.Join(unreached, " "), m.Address, m.ApiAddress, m.HttpAddress, m.Version, m.Error}
			}))
		},
	})
}

func voterColumn(m *apipb.Member) string {
	if m.Edge {
		return "edge"
	}
	return yesNo(m.Voter)
}

// behindColumn is empty for a member that has not responded.
func behindColumn(m *apipb.Member) string {
	if m.Error != "" || m.State == "unreachable" {
		return ""
	}
	return number(m.Behind)
}
