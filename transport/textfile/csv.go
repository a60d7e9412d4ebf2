package textfile

import (
	"bytes"
	"encoding/csv"
	"regexp"
)

var (
	// formula matches where a spreadsheet would start one: at a cell's beginning, or where another
	// locale's delimiter would begin a cell.
	formula = regexp.MustCompile(`(^|[;\t\r\n])([ "]*[=+@-])`)
	// international is a number that calculates to itself.
	international = regexp.MustCompile(`^\+\d+$`)
)

// CSV encodes rows as RFC 4180. Text that a spreadsheet would run as a formula gets an apostrophe.
func CSV(rows [][]string) []byte {
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	w.UseCRLF = true
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			if cells[i] = cell; !international.MatchString(cell) {
				cells[i] = formula.ReplaceAllString(cell, "$1'$2")
			}
		}
		_ = w.Write(cells) // a buffer cannot fail
	}
	w.Flush()
	return b.Bytes()
}
