package ctl

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// timePerKB is added to the default timeout for each kilobyte of a file: a node needs
// seconds for 50,000 DNs.
const timePerKB = 20 * time.Millisecond

// shownErrors is how many lines of errors or warnings are printed.
const shownErrors = 20

// readText reads and decodes a file that is to be sent to a node, or standard input for "-".
// Unless --timeout is set, it extends the timeout according to the size.
func (c *cmd) readText(file string) (text []byte, err error) {
	if file == "-" {
		text, err = textfile.ReadFrom("standard input", c.std.In)
	} else {
		text, err = textfile.Read(file)
	}
	if err != nil {
		return nil, err
	}
	return text, c.extendTimeout(time.Duration(len(text)/1000) * timePerKB)
}

// extendTimeout gives each request more time, unless --timeout is set.
func (c *cmd) extendTimeout(by time.Duration) error {
	if holder(c.Context, "timeout").IsSet("timeout") {
		return nil
	}
	return c.setTimeout(c.apiConfig.Timeout + by)
}

// setTimeout changes the time that each request gets.
func (c *cmd) setTimeout(limit time.Duration) error {
	c.apiConfig.Timeout = limit
	client, err := api.NewClient(c.apiConfig)
	if err != nil {
		return err
	}
	c.api.Close()
	c.api = client
	return nil
}

// warn prints the first lines of a list of errors or warnings on standard error.
func (c *cmd) warn(lines []string) {
	for _, line := range lines[:min(len(lines), shownErrors)] {
		fmt.Fprintln(c.std.Err, clean(line))
	}
	if left := len(lines) - shownErrors; left > 0 {
		fmt.Fprintf(c.std.Err, "and %d more\n", left)
	}
}

// rejected prints the errors of a file, and returns the error to exit with.
func (c *cmd) rejected(file string, errors []string) error {
	c.warn(errors)
	return statusError{exitFailed, english.Plural(len(errors), "error") + " in " + file + ": nothing was changed"}
}

// explainEmpty prints why a list has no rows, if the node gave a reason.
func (c *cmd) explainEmpty(reason string) {
	if reason != "" {
		fmt.Fprintln(c.std.Err, "linkctl:", clean(reason))
	}
}
