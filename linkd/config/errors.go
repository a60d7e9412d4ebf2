package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/hashicorp/hcl/v2"
)

// Error is one thing that is wrong with a file.
type Error struct {
	File         string
	Line, Column int // from 1
	Text         string
}

func (e Error) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Text)
}

// Errors is everything that is wrong with a file, in its order.
type Errors []Error

// Error has one line for each.
func (e Errors) Error() string {
	lines := make([]string, len(e))
	for i, one := range e {
		lines[i] = one.Error()
	}
	return strings.Join(lines, "\n")
}

func (e Errors) sorted() Errors {
	slices.SortStableFunc(e, func(a, b Error) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return e
}

// maxWarnings is how many warnings are listed. The others are only counted.
const maxWarnings = 15

func (d *decoder) message(at place, format string, args ...any) Error {
	const longest = 1000 // characters: a message may quote a long value
	return Error{d.file, int(at.line), int(at.column), oneLine(fmt.Sprintf("%.*s", longest, fmt.Sprintf(format, args...)))}
}

func (d *decoder) errorf(at place, format string, args ...any) {
	if len(d.errs) < maxErrors {
		d.errs = append(d.errs, d.message(at, format, args...))
	}
}

func (d *decoder) warnf(at place, format string, args ...any) {
	if d.warned++; d.warned <= maxWarnings {
		d.warnings = append(d.warnings, d.message(at, format, args...))
	}
}

// doubt reports a value that the cluster can store but that is probably a mistake.
func (d *decoder) doubt(at place, format string, args ...any) {
	if d.lenient {
		d.warnf(at, format, args...)
	} else {
		d.errorf(at, format, args...)
	}
}

// allWarnings returns the listed warnings in file order, and a count of the others.
func (d *decoder) allWarnings() Errors {
	all := d.warnings.sorted()
	if n := len(all); d.warned > n {
		all = append(all, Error{d.file, all[n-1].Line, all[n-1].Column, fmt.Sprintf("%d more warnings are not shown", d.warned-n)})
	}
	return all
}

// stopped tells whether further work is useless.
func (d *decoder) stopped() bool { return len(d.errs) >= maxErrors || d.ctx.Err() != nil }

// wrong notes an error, if there is one.
func (d *decoder) wrong(at place, err error) {
	if err != nil {
		d.errorf(at, "%v", err)
	}
}

// syntax takes over the parser's errors.
func (d *decoder) syntax(diags hcl.Diagnostics) {
	for _, diag := range diags {
		if diag.Severity != hcl.DiagError {
			continue
		}
		at := fileStart
		if diag.Subject != nil {
			at = placeOf(*diag.Subject)
		}
		d.errorf(at, "%s: %s", diag.Summary, diag.Detail)
	}
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// nearest is the name that was probably meant; empty if none is near.
func nearest(name string, names []string) string {
	if len(name) > 100 {
		return ""
	}
	best, most := "", 1+len(name)/4
	for _, n := range names {
		if d := levenshtein.Distance(name, n, nil); d <= most {
			best, most = n, d-1
		}
	}
	return best
}
