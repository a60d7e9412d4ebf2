package ctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func dnImportCommand() *cli.Command {
	return &cli.Command{
		Name:      "import",
		Usage:     "create and update DNs from a CSV file",
		ArgsUsage: "FILE.csv",
		Description: "The first line names the columns: " + columnNames() + ".\n" +
			"Only id is required. A row replaces the DN's whole configuration, so an empty cell clears a setting.\n" +
			"Separate multiple values with |. DNs that the file omits are left unchanged. Nothing changes if a\n" +
			"line is invalid or the cluster rejects a DN. Use - to read standard input. An interrupted import can\n" +
			"be repeated.\n\n" +
			examples("linkctl dn import --dry-run dns.csv", "linkctl dn import dns.csv", "linkctl dn import --switch pbx1 --delimiter ';' dns.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "default switch for rows that name none"},
			&cli.StringFlag{Name: "delimiter", Value: ",", Usage: "the `character` that separates columns"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "show the changes without making them"},
		},
		Action: do(dnImport),
	}
}

func dnImport(ctx context.Context, c *cmd) error {
	file := c.Args().First()
	delimiter, size := utf8.DecodeRuneInString(c.String("delimiter"))
	if size == 0 || size != len(c.String("delimiter")) || strings.ContainsRune("\r\n\"|\\\uFFFD", delimiter) {
		return usagef("--delimiter %q: give one character, not a quote, | or \\", c.String("delimiter"))
	}
	rows, err := c.readFile(file, delimiter)
	if err != nil {
		return err
	}
	v := &importView{DryRun: c.Bool("dry-run"), File: file, Rows: len(rows), Results: []importResult{}}
	err = c.importRows(ctx, v, rows)
	if err != nil {
		v.Error = err.Error()
	}
	if err := c.out.show(v); err != nil {
		return err
	}
	switch {
	case err != nil:
		return fmt.Errorf("%d of %d rows were imported; run it again for the rest: %w", v.done, len(rows), err)
	case v.Refused > 0:
		return statusError{exitFailed, plural(int(v.Refused), "row") + " refused: nothing was imported"}
	}
	return nil
}

func (c *cmd) readFile(file string, delimiter rune) ([]row, error) {
	in := c.std.In
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("import: %w", err)
		}
		defer f.Close()
		in = f
	}
	rows, err := readDNs(file, in, delimiter, c.String("switch"))
	var wrong fileErrors
	if errors.As(err, &wrong) {
		for line := range strings.SplitSeq(wrong.Error(), "\n") {
			fmt.Fprintln(c.std.Err, clean(line))
		}
		return nil, statusError{exitFailed, plural(len(wrong), "error") + " in " + file + ": nothing was imported"}
	}
	return rows, err
}

// importRows has the cluster check all rows before it sends the first one.
func (c *cmd) importRows(ctx context.Context, v *importView, rows []row) error {
	slices.SortStableFunc(rows, func(a, b row) int { return strings.Compare(a.device.Switch, b.device.Switch) })
	if v.DryRun {
		return c.sendRows(ctx, v, rows, true)
	}
	try := &importView{File: v.File}
	if err := c.sendRows(ctx, try, rows, true); err != nil {
		return err
	}
	if try.Refused > 0 {
		v.Refused = try.Refused
		v.Results = slices.DeleteFunc(try.Results, func(r importResult) bool { return r.Result != "refused" })
		return nil
	}
	return c.sendRows(ctx, v, rows, false)
}

// sendRows sends the rows and collects in v what became of them, or would.
func (c *cmd) sendRows(ctx context.Context, v *importView, rows []row, dry bool) error {
	had := map[string]map[string]*apipb.DeviceInfo{} // by switch, for the dry run
	for _, batch := range bySwitch(rows) {
		sw := batch[0].device.Switch
		q := &apipb.PutDevicesRequest{Switch: sw, DryRun: dry,
			Devices: each(batch, func(r row) *apipb.DeviceInfo { return r.device })}
		r, err := c.api.PutDevices(ctx, q)
		if err != nil {
			return err
		}
		if len(r.Results) != len(batch) {
			return fmt.Errorf("the node answered for %d of %d rows from %s:%d on", len(r.Results), len(batch), v.File, batch[0].line)
		}
		if v.DryRun && r.Changed > 0 && had[sw] == nil {
			if had[sw], err = c.configured(ctx, sw); err != nil {
				return err
			}
		}
		v.add(batch, r, had[sw])
	}
	return nil
}

// configured reads the switch's devices as they are.
func (c *cmd) configured(ctx context.Context, sw string) (map[string]*apipb.DeviceInfo, error) {
	all, _, err := pages(0, c.devices(ctx, &apipb.DevicesRequest{Read: c.read(), Switch: sw}, &applied{}))
	byID := make(map[string]*apipb.DeviceInfo, len(all))
	for _, d := range all {
		byID[d.Id] = d
	}
	return byID, err
}

// bySwitch cuts rows where the switch changes: a node stores all rows of one or none.
func bySwitch(rows []row) (all [][]row) {
	for i, r := range rows {
		if i == 0 || r.device.Switch != rows[i-1].device.Switch {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], r)
	}
	return all
}

type importView struct {
	DryRun    bool           `json:"dry_run"`
	File      string         `json:"file"`
	Rows      int            `json:"rows"`
	Created   uint32         `json:"created"`
	Changed   uint32         `json:"changed"`
	Unchanged uint32         `json:"unchanged"`
	Refused   uint32         `json:"refused"`
	Error     string         `json:"error"`
	Results   []importResult `json:"results"` // all but the unchanged

	done int
}

type importResult struct {
	Line    int          `json:"line"`
	Switch  string       `json:"switch"`
	ID      string       `json:"id"`
	Result  string       `json:"result"`
	Error   string       `json:"error"`
	Changes []changeView `json:"changes"`
}

type changeView struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}

func (v *importView) add(batch []row, r *apipb.PutDevicesResponse, had map[string]*apipb.DeviceInfo) {
	v.Created += r.Created
	v.Changed += r.Changed
	v.Unchanged += r.Unchanged
	v.Refused += r.Refused
	v.done += len(batch)
	for i, result := range r.Results {
		if result.Result == "unchanged" {
			continue
		}
		row := batch[i]
		out := importResult{row.line, row.device.Switch, row.device.Id, result.Result, result.Error, []changeView{}}
		if old := had[row.device.Id]; old != nil && result.Result == "changed" {
			out.Changes = changes(old, row.device)
		}
		v.Results = append(v.Results, out)
	}
}

// changes compares what the CSV file can say.
func changes(old, new *apipb.DeviceInfo) []changeView {
	diff := []changeView{}
	for _, c := range columns {
		if from, to := cellOf(old, c), cellOf(new, c); from != to {
			diff = append(diff, changeView{c, from, to})
		}
	}
	return diff
}

// text lists every row in a dry run; else only those that were refused.
func (v *importView) text(s *screen) {
	shown := v.Results
	if !v.DryRun {
		shown = slices.DeleteFunc(slices.Clone(shown), func(r importResult) bool { return r.Result != "refused" })
	}
	if len(shown) > 0 {
		s.table("LINE DN SWITCH RESULT CHANGES ERROR", each(shown, func(r importResult) []string {
			diff := each(r.Changes, func(c changeView) string { return fmt.Sprintf("%s %q -> %q", c.Field, c.From, c.To) })
			return []string{fmt.Sprintf("%s:%d", v.File, r.Line), r.ID, r.Switch, r.Result, strings.Join(diff, ", "), r.Error}
		}))
	}
	s.linef("%s: %d created, %d changed, %d unchanged, %d refused", plural(v.Rows, "row"), v.Created, v.Changed, v.Unchanged, v.Refused)
	if v.DryRun {
		s.linef("(dry run: nothing was changed)")
	}
}
