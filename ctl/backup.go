package ctl

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/backupfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func backupCommand() *cli.Command {
	return &cli.Command{
		Name:      "backup",
		Usage:     "save the configuration, tokens and call records to a file",
		ArgsUsage: "FILE",
		Description: "Saves one moment of the running cluster, and replaces FILE atomically; - is standard output. The file\n" +
			"has callers' numbers, so only its owner may read it. It needs role admin. --stale works without a quorum.\n\n" +
			examples("linkctl backup holdline.backup"),
		Action: do(backup),
	}
}

func backup(ctx context.Context, c *cmd) error {
	file := c.Args().First()
	if file == "-" {
		if c.out.json || isTerminal(c.std.Out) {
			return usagef("a backup is binary: name a file, or redirect standard output and omit --json")
		}
		_, err := c.writeBackup(ctx, c.std.Out)
		return err
	}
	var h *apipb.BackupHeader
	err := replaceFileAs(file, 0o600, func(w io.Writer) (err error) {
		h, err = c.writeBackup(ctx, w)
		return err
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return c.out.show(reply{object{{"file", file}, {"time", when(h.TimeMs)}, {"tokens", h.Tokens}, {"calls", h.Calls}}, func(s *screen) {
		s.linef("%s: %s", file, contents(h))
	}})
}

func contents(h *apipb.BackupHeader) string {
	return fmt.Sprintf("the configuration, %s and %s of %s", english.Plural(int(h.Tokens), "token"), english.Plural(int(h.Calls), "call record"), when(h.TimeMs).local())
}

func (c *cmd) writeBackup(ctx context.Context, to io.Writer) (header *apipb.BackupHeader, err error) {
	w, err := backupfile.NewWriter(to)
	if err != nil {
		return nil, err
	}
	bars, done := newProgress(c.std.Err, c.out.json), 0
	defer bars.end()
	err = c.api.Backup(ctx, &apipb.BackupRequest{Stale: c.stale}, func(part *apipb.BackupPart) error {
		if header == nil {
			header = part.Header
		}
		done += int(part.Calls)
		bars.set("call records", done, int(header.GetCalls()))
		return w.Add(part)
	})
	if err != nil {
		return nil, err
	}
	if header == nil || done != int(header.Calls) {
		return nil, statusError{exitFailed, "the node sent an incomplete backup: try again"}
	}
	return header, w.Finish()
}
