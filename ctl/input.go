package ctl

import (
	"fmt"

	"github.com/holdline/holdline/transport/textfile"
)

// readText reads and decodes a file, or standard input for "-".
func (c *cmd) readText(file string) ([]byte, error) {
	if file == "-" {
		return textfile.ReadFrom("standard input", c.std.In)
	}
	return textfile.Read(file)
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
	return statusError{exitFailed, plural(len(errors), "error") + " in " + file + ": nothing was changed"}
}

// explainEmpty prints why a list has no rows, if the node gave a reason.
func (c *cmd) explainEmpty(reason string) {
	if reason != "" {
		fmt.Fprintln(c.std.Err, "linkctl:", clean(reason))
	}
}
