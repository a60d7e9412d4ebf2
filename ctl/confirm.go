package ctl

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"
)

func dryRunFlag() cli.Flag {
	return &cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "show the changes without making them"}
}

func yesFlag() cli.Flag {
	return &cli.BoolFlag{DisableDefaultText: true, Name: "yes", Usage: "skip the confirmation"}
}

// confirm shows a change and asks for its confirmation, unless --yes is given. It cannot ask if the command's
// file is standard input.
func (c *cmd) confirm(command string, preview func(*screen), question string) error {
	if c.Bool("yes") {
		return nil
	}
	if c.out.json || c.Args().First() == "-" || !isTerminal(c.std.In) {
		return usagef("%s needs confirmation: review the changes with --dry-run, then pass --yes", command)
	}
	s := new(screen)
	preview(s)
	return c.ask(s.buf.String() + question)
}

// ask fails unless the user answers yes.
func (c *cmd) ask(question string) error {
	fmt.Fprintf(c.std.Err, "%s [y/N] ", question)
	answer, _ := bufio.NewReader(c.std.In).ReadString('\n')
	if !strings.HasPrefix(strings.ToLower(answer), "y") {
		return statusError{exitFailed, "nothing was changed"}
	}
	return nil
}

// isAttended reports whether a user can read a question and answer it.
func (c *cmd) isAttended() bool {
	for _, stream := range []any{c.std.In, c.std.Err} {
		if !isTerminal(stream) || isNullDevice(stream.(*os.File)) {
			return false
		}
	}
	return !c.out.json
}

func isNullDevice(f *os.File) bool {
	info, err := f.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && os.SameFile(info, null)
}
