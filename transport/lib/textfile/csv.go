package textfile

import (
	"bytes"
	"encoding/csv"
	"regexp"
	"strings"
)

// formula matches where a spreadsheet would start one: at a cell's beginning, or where another
// locale's delimiter would begin a cell.
var formula = regexp.MustCompile(`(^|[;\t\r\n])([ "]*[=+@-])`)

// mayBeFormula spares most cells the regular expression, which would be most of the time of an export.
func mayBeFormula(cell string) bool {
	if digits, ok := strings.CutPrefix(cell, "+"); ok && digits != "" && strings.Trim(digits, "0123456789") == "" {
		return false // an international number calculates to itself
	}
	return cell != "" && strings.ContainsRune(` "=+@-`, rune(cell[0])) || strings.ContainsAny(cell, ";\t\r\n")
}

// CSV encodes rows as RFC 4180. Text that a spreadsheet would run as a formula gets an apostrophe.
func CSV(rows [][]string) []byte {
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	w.UseCRLF = true
	var cells []string
	for _, row := range rows {
		cells = cells[:0]
		for _, cell := range row {
			if mayBeFormula(cell) {
				cell = formula.ReplaceAllString(cell, "$1'$2")
			}
			cells = append(cells, cell)
		}
		_ = w.Write(cells) // a buffer cannot fail
	}
	w.Flush()
	return b.Bytes()
}
