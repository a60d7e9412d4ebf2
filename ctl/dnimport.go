package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func dnImportCommand() *cli.Command {
	return &cli.Command{
		Name:      "import",
		Usage:     "create and update DNs from a CSV file",
		ArgsUsage: "FILE.csv",
		Description: "A header row names the columns: " + dnfile.ColumnNames() + ".\n" +
			"Only id is required; other columns are ignored. A row replaces the DN's whole configuration, so an\n" +
			"empty or missing cell clears a setting, which is reported. Separate multiple values with |. DNs that\n" +
			"the file omits are left unchanged. Nothing changes if a line is invalid or the cluster rejects a DN.\n" +
			"The encoding and delimiter are detected. Use - to read standard input. An interrupted import can be\n" +
			"repeated.\n\n" +
			examples("linkctl dn import --dry-run dns.csv", "linkctl dn import dns.csv", "linkctl dn import --switch pbx1 --column aliases=DID extensions.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "default switch for rows that name none; optional if the cluster has one switch"},
			&cli.StringFlag{Name: "delimiter", DefaultText: "detected", Usage: "the `character` that separates columns, or tab"},
			&cli.GenericFlag{Name: "column", Value: columnFlag{}, Usage: "read a column from another title, as `NAME=TITLE`; NAME= ignores the column; may be repeated"},
			dryRunFlag(),
		},
		Action: do(dnImport),
	}
}

// columnFlag collects --column. A string slice flag would split titles at commas.
type columnFlag map[string]string

func (f columnFlag) String() string { return "" }

func (f columnFlag) Set(text string) error {
	name, title, ok := strings.Cut(text, "=")
	if title = dnfile.TrimCell(title); !ok || !slices.Contains(dnfile.Columns(), name) || name == "id" && title == "" {
		return fmt.Errorf("write NAME=TITLE, where NAME is one of %s", dnfile.ColumnNames())
	}
	f[name] = title
	return nil
}

func delimiterOf(flag string) (rune, error) {
	switch flag {
	case "":
		return 0, nil
	case "tab", `\t`:
		return '\t', nil
	}
	r, size := utf8.DecodeRuneInString(flag)
	if size != len(flag) || strings.ContainsRune("\r\n\"\\\uFFFD", r) {
		return 0, usagef("--delimiter %q: use one character other than a quote or \\", flag)
	}
	return r, nil
}

func dnImport(ctx context.Context, c *cmd) error {
	file := c.Args().First()
	rows, notes, err := c.readRows(ctx, file)
	if err != nil {
		return err
	}
	v := newImportView(c, file, len(rows))
	for _, note := range notes {
		v.Warnings = append(v.Warnings, file+": "+note)
	}
	if err = c.importRows(ctx, v, rows); err != nil {
		v.Error = err.Error()
	}
	c.warn(v.Warnings)
	if err := c.out.show(v); err != nil {
		return err
	}
	switch {
	case err != nil && (v.DryRun || !v.sent):
		return fmt.Errorf("nothing was changed: %w", err)
	case err != nil:
		return fmt.Errorf("%d of %d rows were imported; run it again for the rest: %w", v.done, len(rows), err)
	case v.Refused > 0 && v.done > 0 && !v.DryRun:
		return statusError{exitFailed, fmt.Sprintf("%s refused after the configuration changed: %d of %d rows were imported", english.Plural(int(v.Refused), "row"), v.done, len(rows))}
	case v.Refused > 0:
		return statusError{exitFailed, english.Plural(int(v.Refused), "row") + " refused: nothing was changed"}
	}
	return nil
}

// readRows reads the file of dn import, and gives every row a switch.
func (c *cmd) readRows(ctx context.Context, file string) (rows []dnfile.Row, notes []string, err error) {
	o := dnfile.Options{Switch: c.String("switch"), Mapped: c.Generic("column").(columnFlag)}
	if o.Delimiter, err = delimiterOf(c.String("delimiter")); err != nil {
		return nil, nil, err
	}
	text, err := c.readText(file)
	if err != nil {
		return nil, nil, fmt.Errorf("import: %w", err)
	}
	if err := c.checkRoom(ctx, file, text, o); err != nil {
		return nil, nil, fmt.Errorf("nothing was changed: %w", err)
	}
	rows, notes, err = dnfile.Read(file, text, o)
	if wrong, ok := errors.AsType[dnfile.Errors](err); ok {
		return nil, nil, c.rejected(file, each(wrong, error.Error))
	}
	only := ""
	for _, r := range rows {
		if r.Device.Switch == "" && only == "" {
			if only, err = c.theSwitch(ctx); err != nil {
				return nil, nil, fmt.Errorf("%s:%d names no switch: %w", file, r.Line, err)
			}
		}
		r.Device.Switch = or(r.Device.Switch, only)
	}
	return rows, notes, nil
}

// importRows has the cluster check all rows before it stores the first one.
func (c *cmd) importRows(ctx context.Context, v *importView, rows []dnfile.Row) error {
	slices.SortStableFunc(rows, func(a, b dnfile.Row) int { return strings.Compare(a.Device.Switch, b.Device.Switch) })
	had := map[string]map[string]*apipb.DeviceInfo{} // by switch and ID, before the import
	if v.DryRun {
		return c.sendRows(ctx, v, rows, had)
	}
	try := &importView{DryRun: true, File: v.File}
	if err := c.sendRows(ctx, try, rows, had); err != nil {
		return err
	}
	if try.Refused > 0 {
		v.Refused, v.Results = try.Refused, try.refusals()
		return nil
	}
	v.sent = true
	return c.sendRows(ctx, v, rows, had)
}

// sendRows sends the rows and collects their results in v. A dry run also fills had.
func (c *cmd) sendRows(ctx context.Context, v *importView, rows []dnfile.Row, had map[string]map[string]*apipb.DeviceInfo) error {
	for _, batch := range bySwitch(rows) {
		sw := batch[0].Device.Switch
		q := &apipb.PutDevicesRequest{Switch: sw, DryRun: v.DryRun,
			Devices: each(batch, func(r dnfile.Row) *apipb.DeviceInfo { return r.Device })}
		r, err := c.api.PutDevices(ctx, q)
		if errors.Is(err, api.ErrNotFound) {
			r = &apipb.PutDevicesResponse{Refused: uint32(len(batch)), Results: slices.Repeat(
				[]*apipb.DeviceResult{{Result: "refused", Error: fmt.Sprintf("switch %q is not configured", sw)}}, len(batch))}
		} else if err != nil {
			return err
		}
		if len(r.Results) != len(batch) {
			return fmt.Errorf("the node returned results for %d of %d rows, starting at %s:%d", len(r.Results), len(batch), v.File, batch[0].Line)
		}
		if v.DryRun && r.Changed > 0 {
			if had[sw], err = c.configured(ctx, sw, batch); err != nil {
				return err
			}
		}
		v.add(batch, r, had[sw])
	}
	return nil
}

// configured reads the switch's devices as they are.
func (c *cmd) configured(ctx context.Context, sw string, batch []dnfile.Row) (map[string]*apipb.DeviceInfo, error) {
	q := &apipb.DevicesRequest{Read: c.read(), Switch: sw}
	if len(batch) == 1 {
		q.Id = batch[0].Device.Id
	}
	all, _, err := pages(0, c.devices(ctx, q, &applied{}))
	byID := make(map[string]*apipb.DeviceInfo, len(all))
	for _, d := range all {
		byID[d.Id] = d
	}
	return byID, err
}

// bySwitch cuts rows where the switch changes: a node stores all rows of one or none.
func bySwitch(rows []dnfile.Row) (all [][]dnfile.Row) {
	for i, r := range rows {
		if i == 0 || r.Device.Switch != rows[i-1].Device.Switch {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], r)
	}
	return all
}
