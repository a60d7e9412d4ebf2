package dnfile

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/agext/levenshtein"
	"github.com/holdline/holdline/ctl/internal/english"
)

// Options are the flags of dn import that affect reading.
type Options struct {
	Delimiter rune              // 0: detect it
	Switch    string            // of the rows that name none
	Mapped    map[string]string // column: its title in the file; "" ignores the column
}

// synonyms are other titles for columns, folded. A column's own name takes precedence.
var synonyms = map[string]string{
	"dn": "id", "extension": "id", "ext": "id", "number": "id", "directorynumber": "id", "deviceid": "id",
	"alias": "aliases", "ownerclient": "owner_clients", "furtherroute": "further_routes", "dialedas": "dialled_as",
}

// nameTitles may be those of display names, folded. They are no synonyms, because such a column can also
// hold a login or a device's name.
var nameTitles = []string{"name", "fullname", "calleridname", "effectivecalleridname"}

// fold makes "Default Route", "defaultRoute" and "default_route" equal. It keeps invalid bytes, which may be letters.
func fold(title string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != utf8.RuneError {
			return -1
		}
		return unicode.ToLower(r)
	}, title)
}

// columnOf returns the column that a title stands for, or "". A lower rank is a better match.
func (o Options) columnOf(title string) (column string, rank int) {
	folded := fold(title)
	for _, c := range columns {
		if m := o.Mapped[c]; m != "" && (m == TrimCell(title) || folded != "" && fold(m) == folded) {
			return c, 0
		}
	}
	column, rank = synonyms[folded], 2
	if i := slices.IndexFunc(columns, func(c string) bool { return fold(c) == folded }); i >= 0 {
		column, rank = columns[i], 1
	}
	if _, overridden := o.Mapped[column]; overridden {
		return "", 0
	}
	return column, rank
}

// probableColumnOf is columnOf without a title's invalid bytes, which may be spaces or punctuation in a legacy code page.
func (o Options) probableColumnOf(title string) (column string, rank int) {
	return o.columnOf(strings.ToValidUTF8(title, ""))
}

// header is the row that names the columns.
type header struct {
	offset, line int // of its first byte
	delimiter    rune
	skipped      int // lines with text above it
}

var separatorLine = regexp.MustCompile(`(?i)^"?sep=(.)"?[,;\t]*\n`)

// headerWithin is how many lines are searched for the header.
const headerWithin = 100

// findHeader returns the line and delimiter that yield the most known columns, among them id.
func findHeader(text []byte, o Options) (best header, ok bool) {
	delimiters := []rune{',', ';', '\t', '|'}
	at, bestScore := header{line: 1}, 0
	if m := separatorLine.FindSubmatch(text); m != nil {
		if r, _ := utf8.DecodeRune(m[1]); r != '"' && r != utf8.RuneError {
			delimiters = slices.Insert(delimiters, 0, r)
		}
		at.offset, at.line = len(m[0]), 2
	}
	if o.Delimiter != 0 {
		delimiters = []rune{o.Delimiter}
	}
	for line := range bytes.Lines(text[at.offset:]) {
		for _, at.delimiter = range delimiters {
			if score := o.score(text[at.offset:], at.delimiter); score > bestScore {
				best, bestScore = at, score
			}
		}
		if len(bytes.Trim(line, " \t\n,;|\"")) > 0 {
			at.skipped++
		}
		if at.offset, at.line = at.offset+len(line), at.line+1; at.line > headerWithin {
			break
		}
	}
	return best, bestScore > 0
}

// score rates the first record of a text as a header. It is 0 without an id column.
func (o Options) score(text []byte, delimiter rune) (score int) {
	const longest = 64 << 10
	if text[0] == '\n' {
		return 0
	}
	c := newCSVReader(text[:min(len(text), longest)], delimiter)
	c.LazyQuotes = true
	titles, _ := c.Read()
	found := make(map[string]int)
	for _, title := range titles {
		if column, rank := o.probableColumnOf(title); column != "" {
			found[column] = max(found[column], 10-rank)
		}
	}
	if found["id"] == 0 {
		return 0
	}
	for _, points := range found {
		score += 4 * points
	}
	// A title such as "Extension" above the table has fewer cells than the header.
	return score + min(len(slices.DeleteFunc(titles, func(t string) bool { return TrimCell(t) == "" })), 3)
}

func newCSVReader(text []byte, delimiter rune) *csv.Reader {
	c := csv.NewReader(bytes.NewReader(text))
	c.Comma, c.FieldsPerRecord, c.TrimLeadingSpace = delimiter, -1, !unicode.IsSpace(delimiter)
	return c
}

// noHeader explains why findHeader found nothing.
func noHeader(text []byte, o Options) error {
	detected := o
	detected.Delimiter = 0
	if h, ok := findHeader(text, detected); ok {
		return fmt.Errorf("the columns are separated by %q, not by %q: omit --delimiter", h.delimiter, o.Delimiter)
	}
	first, _, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	switch {
	case len(first) == 0:
		return fmt.Errorf("the file is empty: its first line must name the columns: %s", ColumnNames())
	case !utf8.Valid(first):
		return fmt.Errorf("no header was found, and %w", errNotUTF8)
	case o.Mapped["id"] != "":
		return fmt.Errorf("no column has the title %q of --column id=; the first line is %.80q", o.Mapped["id"], first)
	}
	return fmt.Errorf("the column id is missing; the first line is %.80q: add a header row, or name the column that has the DNs with --column id=TITLE (and an unusual separator with --delimiter)", first)
}

// header reads the header row and assigns the file's columns.
func (d *dnReader) header() {
	rec, err := d.next()
	if err != nil {
		if errors.Is(err, io.EOF) {
			d.fail(1, 1, noHeader(nil, d.Options))
		}
		return
	}
	d.titles, d.order = rec.cells, make([]string, len(rec.cells))
	for i, title := range d.titles {
		if column, _ := d.probableColumnOf(title); column != "" && !utf8.ValidString(title) {
			line, at := rec.position(i)
			d.fail(line, at, fmt.Errorf("the title %.40q: %w", title, errNotUTF8))
		}
	}
	ranks := make(map[string]int)
	for rank := range 3 {
		for i, title := range d.titles {
			column, r := d.columnOf(title)
			first, taken := ranks[column]
			switch {
			case column == "" || r != rank:
			case !taken:
				d.order[i], ranks[column] = column, rank
			case column == "id" && fold(title) != fold(d.titles[slices.Index(d.order, "id")]):
				d.otherIDs = append(d.otherIDs, i)
			case first == rank:
				line, at := rec.position(i)
				d.fail(line, at, fmt.Errorf("the column %s appears twice", column))
			}
		}
	}
	for _, column := range columns {
		if title := d.Mapped[column]; title != "" && !slices.Contains(d.order, column) {
			line, at := rec.position(0)
			err := fmt.Errorf("no column has the title %q of --column %s=", title, column)
			if !utf8.ValidString(strings.Join(d.titles, "")) {
				err = fmt.Errorf("%w, and %w", err, errNotUTF8)
			}
			d.fail(line, at, err)
		}
	}
	d.ignored = make([]bool, len(d.titles))
}

// noteIgnored lists the columns that had values and were not imported.
func (d *dnReader) noteIgnored() {
	var names []string
	for i, title := range d.titles {
		if !d.ignored[i] {
			continue
		}
		names = append(names, cmp.Or(fmt.Sprintf("%.40s", TrimCell(title)), fmt.Sprintf("column %d (no title)", i+1)))
		if slices.Contains(nameTitles, fold(title)) && !slices.Contains(d.order, "display_name") {
			d.notes = append(d.notes, fmt.Sprintf("to import display names, add --column display_name=%q", TrimCell(title)))
		}
		for _, c := range columns {
			_, mapped := d.Mapped[c]
			if !mapped && !slices.Contains(d.order, c) && len(title) < 40 && levenshtein.Distance(fold(title), fold(c), nil) <= 1+len(c)/7 {
				d.notes = append(d.notes, fmt.Sprintf("column %q is ignored: did you mean %s?", title, c))
			}
		}
	}
	if len(names) > 0 {
		d.notes = append(d.notes, fmt.Sprintf("%s ignored: %s; --column NAME=TITLE imports one", english.Plural(len(names), "column"), english.SomeOf(names, 8)))
	}
}
