package ctl

import (
	"bufio"
	"fmt"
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
	fmt.Fprintf(c.std.Err, "%s%s [y/N] ", s.buf.String(), question)
	answer, _ := bufio.NewReader(c.std.In).ReadString('\n')
	if !strings.HasPrefix(strings.ToLower(answer), "y") {
		return statusError{exitFailed, "nothing was changed"}
	}
	return nil
}
