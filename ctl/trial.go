package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/urfave/cli/v2"
	"github.com/zclconf/go-cty/cty"
)

func trialCommand() *cli.Command {
	return &cli.Command{
		Name:  "trial",
		Usage: "compare the standbys' events with the active link's; start and end a trial",
		Description: "Lists each standby, in a trial and afterwards, with the active link's events that it has matched, that\n" +
			"differed and that never came. Also lists the CSTA clients' requests during a trial, and those that would be\n" +
			"rejected or altered after it. The counts begin at each node's start. See docs/getting-started/install.md.\n\n" +
			examples("linkctl trial", "linkctl trial --json"),
		Action: do(showEvidence),
		Subcommands: []*cli.Command{{
			Name: "start", Usage: "put a switch on trial, or change its trial's budget", ArgsUsage: "SWITCH",
			Description: "Clients keep their events, but lose call control and routing. This command asks for confirmation.\n\n" +
				examples("linkctl trial start --associations 2 --monitors 2 pbx"),
			Flags: []cli.Flag{
				&cli.IntFlag{Name: "associations", Usage: "on CSTA, the whole cluster may open `N` associations", DefaultText: "unchanged"},
				&cli.IntFlag{Name: "monitors", Usage: "on CSTA, the whole cluster may have `N` monitors per DN", DefaultText: "unchanged"},
				dryRunFlag(), yesFlag(),
			},
			Action: do(startTrial),
		}, {
			Name: "end", Usage: "end a switch's trial", ArgsUsage: "SWITCH",
			Description: "The cluster then accepts call control, registers route points, and opens all its standbys. First\n" +
				"disconnect the live system from the switch.\n\n" + examples("linkctl trial end pbx"),
			Flags:  []cli.Flag{dryRunFlag()},
			Action: do(endTrial),
		}, {
			Name: "retry", Usage: "request again the associations and monitors that a switch on trial has refused or ended", ArgsUsage: "SWITCH",
			Description: "Run it only while the live system has its own.\n\n" + examples("linkctl trial retry pbx"),
			Action:      do(retryTrial),
		}},
	}
}

func showEvidence(ctx context.Context, c *cmd) error {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{Local: c.stale})
	if err != nil {
		return err
	}
	// A local response has no verdict, and so no list of the trials' findings.
	notes := slices.DeleteFunc(r.Findings, func(f *apipb.Finding) bool { return f.Name != "switch_on_trial" && f.Name != "trial_limited" })
	if r.Verdict != nil {
		notes = r.Verdict.Trials
	}
	standbys := slices.DeleteFunc(r.Links, func(l *apipb.LinkInfo) bool { return l.Standby != "hot" && l.Matched+l.Differed+l.Missing == 0 })
	at := appliedOf(r.Applied)
	requests := c.trialRequests(ctx)
	fields := object{{"applied", at}, {"findings", objectsOf(notes)}, {"standbys", objectsOf(standbys)}, {"requests", objectsOf(requests)}}
	return c.out.show(reply{fields, func(s *screen) {
		for _, f := range notes {
			s.linef("%s", f.Text)
		}
		if len(notes) == 0 {
			s.linef("no switch is on trial")
		}
		s.gap()
		showStandbys(s, r, standbys)
		showTrialRequests(s, requests)
		at.footnote(s)
	}})
}

func showStandbys(s *screen, status *apipb.StatusResponse, standbys []*apipb.LinkInfo) {
	if len(standbys) == 0 {
		s.linef("no hot standby has compared events: see linkctl links")
		return
	}
	unproven := func(l *apipb.LinkInfo) bool { return isUnproven(status, l) }
	s.table("SWITCH LINK NODE STATE COVERED MATCHED DIFFERED MISSING", each(standbys, func(l *apipb.LinkInfo) []string {
		covered := number(l.Covered)
		if unproven(l) {
			covered = "unproven"
		}
		return []string{l.Switch, l.Name, l.Node, l.State, covered, number(l.Matched), number(l.Differed), number(l.Missing)}
	}))
	if slices.ContainsFunc(standbys, unproven) {
		explainUnproven(s)
	}
	for _, l := range standbys {
		if l.Difference != "" {
			s.gap()
			s.linef("last difference of %s on %s, at %s:", l.Name, l.Node, when(l.DifferenceAtMs).local())
			s.linef("  %s", l.Difference)
		}
	}
}

func startTrial(ctx context.Context, c *cmd) error {
	e, err := c.planSwitch(ctx, func(sw *hclwrite.Body) {
		sw.SetAttributeValue("trial", cty.True)
		for _, flag := range []string{"associations", "monitors"} {
			if c.IsSet(flag) {
				sw.SetAttributeValue("trial_"+flag, cty.NumberIntVal(int64(c.Int(flag))))
			}
		}
	})
	if wrong, ok := errors.AsType[usageError](err); ok {
		return usageError{strings.ReplaceAll(wrong.Error(), " trial_", " --")}
	}
	if err != nil {
		return err
	}
	if e.modifies() {
		if err := c.confirmEdit("trial start", e, "Reject all call control and routing on this switch?"); err != nil {
			return err
		}
	}
	return c.commitAndShow(ctx, e)
}

func endTrial(ctx context.Context, c *cmd) error {
	e, err := c.planSwitch(ctx, func(sw *hclwrite.Body) {
		for _, name := range []string{"trial", "trial_associations", "trial_monitors"} {
			sw.RemoveAttribute(name)
		}
	})
	if err != nil {
		return err
	}
	return c.commitAndShow(ctx, e)
}

// planSwitch is plan for the settings of the switch that the command names.
func (c *cmd) planSwitch(ctx context.Context, change func(*hclwrite.Body)) (*reviewedEdit, error) {
	name := c.Args().First()
	return c.plan(ctx, func(export *hclwrite.Body) (string, error) {
		sw, err := findSwitch(export, name)
		if err != nil {
			return "", err
		}
		change(sw.Body())
		return fmt.Sprintf("switch %q", name), nil
	})
}

func retryTrial(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	if _, err := c.api.RetryTrial(ctx, &apipb.RetryTrialRequest{Switch: name}); err != nil {
		return err
	}
	return c.out.show(reply{object{{"switch", name}}, func(s *screen) { s.linef("the trial of switch %s has its whole budget again", name) }})
}
