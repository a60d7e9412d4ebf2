package ctl

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func dnExportCommand() *cli.Command {
	return &cli.Command{
		Name:      "export",
		Usage:     "export the configured DNs as CSV",
		ArgsUsage: "[FILE]",
		Description: "Writes to standard output, or replaces FILE atomically. linkctl dn import reads the same format.\n" +
			"A value that a spreadsheet would run as a formula gets a leading apostrophe, which import removes.\n\n" +
			examples("linkctl dn export", "linkctl dn export --switch pbx1 dns.csv", "linkctl dn export --spreadsheet dns.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "spreadsheet", Usage: "mark numbers as text ('0042, '+4930111) so that a spreadsheet keeps them unchanged"},
		},
		Action: do(dnExport),
	}
}

func dnExport(ctx context.Context, c *cmd) error {
	file := c.Args().First()
	if file == "" || file == "-" {
		if c.out.json {
			return usagef("dn export writes CSV: for JSON use linkctl dn list --json, or name a FILE")
		}
		_, err := c.exportTo(ctx, c.std.Out)
		return err
	}
	n := 0
	err := replaceFile(file, func(w io.Writer) (err error) {
		n, err = c.exportTo(ctx, w)
		return err
	})
	if err != nil {
		return fmt.Errorf("export to %s: %w", file, err)
	}
	return c.out.show(reply{
		object{{"file", file}, {"devices", n}},
		func(s *screen) { s.linef("%s: %s", file, english.Plural(n, "device")) },
	})
}

// replaceFile leaves the file as it was unless everything could be written.
func replaceFile(file string, write func(io.Writer) error) error {
	return replaceFileAs(file, 0o644, write)
}

// replaceFileAs is replaceFile with the file's permissions.
func replaceFileAs(file string, mode os.FileMode, write func(io.Writer) error) (err error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	tmp, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(tmp.Name()))
		}
	}()
	if err = write(tmp); err == nil {
		err = errors.Join(tmp.Chmod(mode), tmp.Sync())
	}
	if err := errors.Join(err, tmp.Close()); err != nil {
		return err
	}
	return os.Rename(tmp.Name(), file)
}

func (c *cmd) exportTo(ctx context.Context, w io.Writer) (n int, err error) {
	out, forSpreadsheet := csv.NewWriter(w), c.Bool("spreadsheet")
	if out.UseCRLF = forSpreadsheet; forSpreadsheet {
		if _, err := io.WriteString(w, "\uFEFF"); err != nil { // Excel otherwise assumes a legacy code page
			return 0, err
		}
	}
	var all []*apipb.DeviceInfo
	fetch := c.devices(ctx, &apipb.DevicesRequest{Read: c.read(), Switch: c.String("switch")}, &applied{})
	for last := false; !last; {
		var page []*apipb.DeviceInfo
		if page, last, err = fetch(pageSize); err != nil {
			return n, err
		}
		// A DN that is not provisioned was only named by the switch.
		all = append(all, slices.DeleteFunc(page, func(d *apipb.DeviceInfo) bool { return !d.Provisioned })...)
	}
	written := dnfile.UsedColumns(dnfile.Columns(), all)
	if err := out.Write(written); err != nil {
		return 0, err
	}
	for _, d := range all {
		if err := out.Write(dnfile.ExportRow(d, written, forSpreadsheet)); err != nil {
			return n, err
		}
		n++
	}
	out.Flush()
	return n, out.Error()
}
