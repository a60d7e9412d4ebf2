package dnfile

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdline/holdline/transport/lib/textfile"
)

// A cell is read in one of three forms:
//
//	0042      plain: trimmed, and checked for the damage that spreadsheets do
//	'0042     marked as text, as spreadsheets do: taken literally
//	'"a\tb"   marked and quoted with Go's escapes, for values with control characters
//
// writeCell picks the first form that reads back unchanged and cannot run as a formula.

// errNotUTF8 rejects a legacy code page, in which the same bytes are different letters in each country.
var errNotUTF8 = fmt.Errorf(`%w ("CSV UTF-8" in Excel)`, textfile.ErrNotUTF8)

// numberColumns hold telephone numbers, which spreadsheets reformat.
var numberColumns = []string{"id", "aliases", "default_route", "further_routes"}

var (
	textFormula  = regexp.MustCompile(`^=\s*"((?:[^"]|"")*)"$`)
	numberSigned = regexp.MustCompile(`^=\+?\d+$`)
	// plusNumber is an international number, alone or first in a list.
	plusNumber = regexp.MustCompile(`^\+\d[\d ()./-]*($|[|@,;\n]([^!=('"]|\(\d+\)|` + sipParameter + `)*$)`)
	// inertPlus is the subset that no spreadsheet calculates: +49-30-1234 would become -1215.
	inertPlus    = regexp.MustCompile(`^\+\d[\d ]*($|\|([^!=('"]|` + sipParameter + `)*$)`)
	innerFormula = regexp.MustCompile(`;[\s"]*[=+@-]`) // a cell of its own where ; is the delimiter
	errorValue   = regexp.MustCompile(`^(#[\pL/0_ ¡¿]{2,}[!?]|#N/?[AVD]|#{3,}|Err:\d+)$`)

	scientific = regexp.MustCompile(`^(\+?)(\d+)(?:[.,](\d*)[eE]([+-]?\d+)|[eE]([+-]\d+))$`)
	grouped    = regexp.MustCompile(`^[1-9]\d{0,2}([.,'’\x{a0}\x{202f}\x{2009}]\d{3})+([.,]0+)?$`)
	spaced     = regexp.MustCompile(`^[1-9]\d{0,2}( \d{3})+([.,]0+)?$`)
	whole      = regexp.MustCompile(`^(\+?\d+)[.,]0+$`)
	fraction   = regexp.MustCompile(`^(\d+\.\d+|\d+,\d{1,2})$`)
	date       = regexp.MustCompile(`(?i)^((\d{1,2}[./-]\d{1,2}[./-](19|20)\d\d|\d{1,2}/\d{1,2}/\d\d|(19|20)\d\d[/-]\d\d[/-]\d\d)([ T]\d+:\d\d.*)?|\d{1,2}[ .-]+` + month + `([ -]\d{2,4})?|` + month + `-\d\d)$`)
	total      = regexp.MustCompile(`(?i)^((grand |sub)?totals?|sum|count)([ :]|$)`)
	phoneList  = regexp.MustCompile(`^\+?\d[\d ()-]*([,;] *\+?\d[\d ()-]*)+$`)
	listGap    = regexp.MustCompile(`[,;] +|\n`)
)

const (
	month        = `(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)`
	sipParameter = `;[a-z-]+=`
)

// TrimCell removes white space and the invisible characters that copying from a web page adds.
func TrimCell(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// readCell returns the values of a cell: none, one, or several in a list column.
func readCell(column, cell string) ([]string, error) {
	if cell != "" && !strings.ContainsFunc(cell, func(r rune) bool { return r < '0' || r > '9' }) {
		return []string{cell}, nil // most cells, and far cheaper than the patterns below
	}
	if !utf8.ValidString(cell) {
		return nil, errNotUTF8
	}
	cell, literal := unmark(TrimCell(cell))
	if cell == "" {
		return nil, nil
	}
	if column == "display_name" && !literal {
		return readName(cell)
	}
	isNumber := !literal && slices.Contains(numberColumns, column)
	if !literal {
		if numberSigned.MatchString(cell) { // a spreadsheet turns a typed +49 into =+49
			cell = cell[1:]
		}
		if errorValue.MatchString(cell) {
			return nil, fmt.Errorf("%q is a spreadsheet's error value: the original is lost; format the column as text and enter it again", cell)
		}
		if startsFormula(cell) && !plusNumber.MatchString(cell) && !scientific.MatchString(cell) && !whole.MatchString(cell) {
			return nil, fmt.Errorf("%q is a spreadsheet formula or a calculated value: write the value itself, or put ' before it to import it literally", cell)
		}
	}
	values := []string{cell}
	if isList(column) {
		var err error
		if values, err = splitList(cell); err != nil {
			return nil, err
		}
	}
	if literal {
		return values, nil
	}
	var out []string
	for _, v := range values {
		parts := []string{v}
		if isNumber && isList(column) {
			parts = splitNumbers(TrimCell(v))
		}
		for _, part := range parts {
			part = TrimCell(part)
			if strings.ContainsFunc(part, unicode.IsControl) {
				return nil, errors.New("the value contains a line break or another control character")
			}
			if isNumber {
				var err error
				if part, err = repairNumber(part, column == "id"); err != nil {
					return nil, err
				}
			}
			if part != "" {
				out = append(out, part)
			}
		}
	}
	return out, nil
}

var nameSpaces = strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ", "\t", " ", "\u00a0", " ")

// readName reads free text, which may look like a formula or wrap in its cell.
func readName(cell string) ([]string, error) {
	name := nameSpaces.Replace(cell)
	if strings.ContainsFunc(name, unicode.IsControl) {
		return nil, fmt.Errorf("%q contains a control character: remove it", name)
	}
	return []string{name}, nil
}

// unmark removes what marks a cell as text, and tells whether it was marked.
func unmark(cell string) (text string, marked bool) {
	if strings.HasPrefix(cell, "=") {
		if m := textFormula.FindStringSubmatch(cell); m != nil && !strings.ContainsFunc(cell, unicode.IsControl) {
			return TrimCell(strings.ReplaceAll(m[1], `""`, `"`)), true
		}
	}
	rest, ok := strings.CutPrefix(cell, "'")
	if !ok || !markable(rest) || strings.ContainsFunc(rest, unicode.IsControl) {
		return cell, false
	}
	if text, err := strconv.Unquote(rest); err == nil && rest[0] == '"' {
		return strings.ToValidUTF8(text, "\uFFFD"), true
	}
	if digits, ok := strings.CutSuffix(rest, "'"); ok && digits != "" && strings.Trim(digits, "+0123456789") == "" {
		return digits, true // '0042', as SQL tools write it
	}
	return rest, true
}

// markable tells whether an apostrophe before a text is a mark. Before a letter it is part of
// the text, as in 's-Hertogenbosch.
func markable(text string) bool {
	return text != "" && strings.ContainsRune(`0123456789=+-@#.('"`, rune(text[0]))
}

func startsFormula(cell string) bool {
	return cell != "" && strings.ContainsRune("=+-@\t\r", rune(cell[0]))
}

// splitNumbers splits numbers that a person has separated with commas, semicolons or line
// breaks. A SIP address may contain ; itself, and 1,001 is left for repairNumber.
func splitNumbers(s string) []string {
	switch {
	case !strings.ContainsAny(s, ",;\n"):
		return []string{s}
	case phoneList.MatchString(s) && !grouped.MatchString(s) && !whole.MatchString(s) && !fraction.MatchString(s):
		return strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ';' })
	}
	return listGap.Split(s, -1)
}

// repairNumber undoes a spreadsheet's number format if no digit is in doubt.
func repairNumber(s string, isID bool) (string, error) {
	const again = "format the column as text and enter it again, or put ' before it to import it literally"
	if strings.Trim(s, "+0123456789") == "" {
		return s, nil
	}
	if _, err := netip.ParseAddr(s); err == nil {
		return s, nil
	}
	if m := scientific.FindStringSubmatch(s); m != nil {
		const exactDigits = 15 // a spreadsheet keeps no more
		digits := m[2] + m[3]
		exponent, err := strconv.Atoi(m[4] + m[5])
		length := len(m[2]) + exponent
		if err != nil || exponent < 0 || exponent > exactDigits || length > min(len(digits), exactDigits) || strings.Trim(digits[length:], "0") != "" || digits[0] == '0' {
			return "", fmt.Errorf("%q is a spreadsheet's scientific notation, and digits may be lost: %s", s, again)
		}
		return m[1] + digits[:length], nil
	}
	switch {
	case grouped.MatchString(s), isID && spaced.MatchString(s):
		return "", fmt.Errorf("%q has a thousands separator or decimals from a spreadsheet: %s", s, again)
	case whole.MatchString(s):
		return whole.FindStringSubmatch(s)[1], nil
	case date.MatchString(s):
		return "", fmt.Errorf("%q is a number that a spreadsheet converted to a date: %s", s, again)
	case isID && total.MatchString(s):
		return "", fmt.Errorf("%q looks like a spreadsheet's total, not a DN: delete the row, or write '%[1]q to import it literally", s)
	case fraction.MatchString(s):
		return "", fmt.Errorf("%q is a decimal fraction, not a DN: %s", s, again)
	}
	return s, nil
}

// writeCell formats the values of a cell. With forSpreadsheet, numbers are marked as text so
// that they keep their plus sign, leading zeros and digits.
func writeCell(column string, values []string, forSpreadsheet bool) string {
	plain := strings.Join(values, "")
	if isList(column) {
		plain = joinList(values)
	}
	if plain == "" {
		return ""
	}
	for _, cell := range []string{plain, "'" + plain} {
		unsafe := startsFormula(cell) && !inertPlus.MatchString(cell) || innerFormula.MatchString(cell) || commentRow.MatchString(cell) || forSpreadsheet && markable(cell) && cell[0] != '\''
		if got, err := readCell(column, cell); !unsafe && err == nil && slices.Equal(got, values) {
			return cell
		}
	}
	return "'" + strings.ReplaceAll(strconv.Quote(plain), ";", `\x3b`)
}

var listEscaper = strings.NewReplacer(`\`, `\\`, `|`, `\|`)

// joinList writes several values into one cell: a|b, with \| and \\ inside them.
func joinList(values []string) string {
	escaped := make([]string, len(values))
	for i, v := range values {
		escaped[i] = listEscaper.Replace(v)
	}
	return strings.Join(escaped, "|")
}

// splitList is the inverse of joinList. It drops empty values.
func splitList(cell string) (values []string, err error) {
	var value []byte
	for i := 0; i <= len(cell); i++ {
		switch {
		case i == len(cell) || cell[i] == '|':
			if len(value) > 0 {
				values, value = append(values, string(value)), value[:0]
			}
		case cell[i] != '\\':
			value = append(value, cell[i])
		case i+1 < len(cell) && (cell[i+1] == '\\' || cell[i+1] == '|'):
			i++
			value = append(value, cell[i])
		default:
			return nil, errors.New(`a \ is allowed only before | or another \`)
		}
	}
	return values, nil
}
