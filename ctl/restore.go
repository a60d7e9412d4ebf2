package ctl

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/backupfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	undoneWarning = "Call erasures since the backup, and revocations that this cluster no longer lists, are undone: repeat them after the restore."
	copiedWarning = "An archive copies the restored calls again, so repeat those erasures in its database too."
	rebindWarning = "The backup is of another cluster secret, and the tokens marked rebind work under this one. If they may have leaked, use --skip-tokens."

	restorePartTime = time.Minute // is added to the default timeout
	planPoll        = time.Second
)

// deletion matches a node's warning that a configuration deletes call records or an archive's backlog.
var deletion = regexp.MustCompile(`: warning: ((?:removing .*|call_retention|call_records) deletes .*)`)

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name:      "restore",
		Usage:     "restore the configuration, tokens and call records of a backup",
		ArgsUsage: "FILE",
		Description: "Checks the whole file, shows the changes and asks for confirmation; - is standard input. The records join\n" +
			"those that the cluster has. An interrupted restore can be repeated. It needs role admin.\n" + undoneWarning + "\n" + copiedWarning + "\n\n" +
			examples("linkctl restore --dry-run holdline.backup", "linkctl restore holdline.backup"),
		Flags: []cli.Flag{
			&cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "check the file and show the changes without making them"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "yes", Usage: "confirm the changes, and that tokens of another cluster secret are bound to this one"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "skip-tokens", Usage: "restore no tokens"},
		},
		Action: do(restore),
	}
}

// restoration is one run of linkctl restore.
type restoration struct {
	*cmd
	name string
	file *backupfile.File

	plan   *apipb.ApplyResponse
	tokens []*apipb.RestoredToken
	kept   uint32 // of the backup's calls, in the cluster
}

func restore(ctx context.Context, c *cmd) error {
	r := &restoration{cmd: c, name: c.Args().First()}
	if err := r.open(); err != nil {
		return fmt.Errorf("nothing was changed: cannot read %s: %w", r.name, err)
	}
	if err := r.check(ctx); err != nil {
		return err
	}
	if c.Bool("dry-run") {
		return c.out.show(reply{r.result(), r.preview})
	}
	if err := r.confirm("restore", r.preview, "Restore this backup?"); err != nil {
		return err
	}
	err := r.configure(ctx)
	if err == nil {
		err = r.sendParts(ctx, "restoring", false)
	}
	if err != nil {
		return fmt.Errorf("the restore is incomplete, so repeat it: %w", err)
	}
	return c.out.show(reply{r.result(), r.summary})
}

func (r *restoration) open() (err error) {
	in := r.std.In
	if r.name != "-" {
		f, err := os.Open(r.name)
		if err != nil {
			return err
		}
		defer f.Close()
		in = f
	}
	r.file, err = backupfile.Open(in)
	if err != nil {
		return err
	}
	return r.extendTimeout(restorePartTime + time.Duration(len(r.file.Header.Configuration)/1000)*timePerKB)
}

// check has a node try the whole backup without changing anything.
func (r *restoration) check(ctx context.Context) error {
	err := r.sendParts(ctx, "checking", true)
	if err == nil {
		r.plan, err = r.api.Apply(ctx, r.configuration())
	}
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if len(r.plan.Errors) > 0 {
		return r.rejected(r.name, r.plan.Errors)
	}
	for _, warning := range r.plan.Warnings {
		if m := deletion.FindStringSubmatch(warning); m != nil {
			return fmt.Errorf("nothing was changed: a restore replaces the configuration, and %s: if you intend that, make the change with linkctl apply first", m[1])
		}
	}
	r.warn(r.plan.Warnings)
	return nil
}

// configuration returns the dry run of the backup's configuration.
func (r *restoration) configuration() *apipb.ApplyRequest {
	return &apipb.ApplyRequest{Name: strings.ToValidUTF8(r.name, "?"), Text: r.file.Header.Configuration, DryRun: true}
}

// configure applies the configuration and waits for it, because the records need its switches and limits.
func (r *restoration) configure(ctx context.Context) error {
	if len(r.plan.Changes) == 0 {
		return nil
	}
	q := r.configuration()
	q.DryRun, q.MadeFor = false, r.plan.MadeFor
	res, err := r.api.Apply(ctx, q)
	ctx, cancel := context.WithTimeout(ctx, r.apiConfig.Timeout)
	defer cancel()
	for pending := res.GetGoesOn(); pending; pending = len(res.GetChanges()) > 0 {
		time.Sleep(planPoll)
		res, err = r.api.Apply(ctx, r.configuration())
	}
	return err
}

func (r *restoration) sendParts(ctx context.Context, activity string, dryRun bool) error {
	bars, done := newProgress(r.std.Err, r.out.json), 0
	defer bars.end()
	confirmed := r.rebinds()
	r.tokens = nil
	return r.file.Parts(func(part *apipb.BackupPart) error {
		q := &apipb.RestoreRequest{
			Level: r.file.Header.Level, ClusterId: r.file.Header.ClusterId, Data: part.Data, DryRun: dryRun, Rebind: confirmed, SkipTokens: r.Bool("skip-tokens"),
		}
		res, err := r.api.Restore(ctx, q)
		if err != nil {
			return err
		}
		r.tokens, r.kept = append(r.tokens, res.Tokens...), r.kept+res.Calls
		done += int(part.Calls)
		bars.set(activity, done, int(r.file.Header.Calls))
		return nil
	})
}

func (r *restoration) rebinds() bool {
	return slices.ContainsFunc(r.tokens, func(t *apipb.RestoredToken) bool { return t.Action == "rebind" })
}

func (r *restoration) warnings() []string {
	if r.rebinds() {
		return []string{rebindWarning, undoneWarning, copiedWarning}
	}
	return []string{undoneWarning, copiedWarning}
}

func (r *restoration) result() object {
	return object{
		{"dry_run", r.Bool("dry-run")}, {"time", when(r.file.Header.TimeMs)}, {"changes", objectsOf(r.plan.Changes)}, {"tokens", objectsOf(r.tokens)},
		{"calls", r.file.Header.Calls}, {"restored", r.kept}, {"warnings", slices.Concat(r.plan.Warnings, r.warnings())},
	}
}

func (r *restoration) preview(s *screen) {
	s.linef("%s: %s", r.name, contents(r.file.Header))
	for _, c := range r.plan.Changes {
		s.linef("%-7s  %s", c.Action, strings.TrimSuffix(c.What+": "+c.How, ": "))
	}
	for _, t := range r.tokens {
		s.linef("%-7s  token %s", t.Action, strings.TrimSuffix(t.Name+": "+t.Note, ": "))
	}
	for _, warning := range r.warnings() {
		s.linef("%s", warning)
	}
}

func (r *restoration) summary(s *screen) {
	if r.Bool("yes") {
		r.preview(s)
	}
	all := r.file.Header.Calls
	s.linef("restored, with %d of %s", r.kept, english.Plural(int(all), "call record"))
	if r.kept < all {
		s.linef("the oldest records are beyond limits.call_records or timers.call_retention")
	}
}
