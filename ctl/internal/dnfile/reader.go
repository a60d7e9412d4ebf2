package dnfile

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Row is one DN as a file has it.
type Row struct {
	Line   int // of its first byte
	Device *apipb.DeviceInfo
}

// Errors are the errors of a file, in its order.
type Errors []error

// mostErrors is the number of errors after which reading stops.
const mostErrors = 1000

func (e Errors) Error() string { return errors.Join(e...).Error() }

// Read parses a decoded CSV file. notes describe the parts that were skipped. Rows keep an
// empty switch if neither they nor the options name one. An error is a Errors.
func Read(file string, text []byte, o Options) (rows []Row, notes []string, err error) {
	d := newDNReader(file, text, o)
	if len(d.errs) > 0 {
		return nil, nil, d.errs
	}
	for len(d.errs) < mostErrors {
		rec, err := d.next()
		if err != nil {
			break
		}
		if row, ok := d.row(rec); ok {
			rows = append(rows, row)
		}
	}
	if len(d.errs) > 0 {
		return nil, nil, d.errs
	}
	d.noteIgnored()
	return rows, d.notes, nil
}

// newDNReader reads up to the first row, or notes why it cannot.
func newDNReader(file string, text []byte, o Options) *dnReader {
	d := &dnReader{Options: o, file: file, seen: map[[2]string]int{}}
	h, ok := findHeader(text, o)
	if !ok {
		d.fail(1, 1, noHeader(text, o))
		return d
	}
	if h.skipped > 0 {
		d.notes = append(d.notes, fmt.Sprintf("%s above the header in line %d ignored", english.Plural(h.skipped, "line"), h.line))
	}
	d.text, d.linesAbove = text[h.offset:], h.line-1
	d.csv = newCSVReader(d.text, h.delimiter)
	d.header()
	return d
}

type dnReader struct {
	Options
	file       string
	text       []byte // from the header on
	linesAbove int
	csv        *csv.Reader

	titles   []string
	order    []string // the column of each title; "" if it is ignored
	otherIDs []int    // further columns whose titles also suggest DNs
	ignored  []bool   // the column is ignored and has values

	seen  map[[2]string]int // switch and DN or alias: line
	notes []string
	errs  Errors
}

// record is one row of cells. It is valid until the next one is read.
type record struct {
	cells      []string
	from       *csv.Reader
	linesAbove int
}

func (r record) position(cell int) (line, column int) {
	line, column = r.from.FieldPos(min(cell, len(r.cells)-1))
	return r.linesAbove + line, column
}

// next reads a record. After an error, which it notes unless it is io.EOF, reading must stop.
func (d *dnReader) next() (record, error) {
	start := d.csv.InputOffset()
	cells, err := d.csv.Read()
	syntax, ok := errors.AsType[*csv.ParseError](err)
	if !ok {
		return record{cells, d.csv, d.linesAbove}, err
	}
	// A quote inside an unquoted cell, as in ="0042", is tolerated for this record alone: for a
	// whole file that would let one unclosed quote swallow the remaining rows.
	if errors.Is(err, csv.ErrBareQuote) {
		lazy := newCSVReader(d.text[start:d.csv.InputOffset()], d.csv.Comma)
		lazy.LazyQuotes = true
		if cells, err := lazy.Read(); err == nil && !strings.HasSuffix(cells[len(cells)-1], "\n") {
			line, _ := lazy.FieldPos(0)
			return record{cells, lazy, d.linesAbove + syntax.StartLine - line}, nil
		}
	}
	d.fail(d.linesAbove+syntax.StartLine, 1, errors.New(`a quoted cell in this row is not closed, or has text after its closing quote: write a quote inside a cell as ""`))
	return record{}, err
}

// commentRow also matches the code fence of a table that was pasted from Markdown.
var commentRow = regexp.MustCompile("^((#|//)\\s|```)")

// cellsOf returns a record's trimmed cells; none for a row that is skipped.
func (d *dnReader) cellsOf(rec record) []string {
	cells := make([]string, len(rec.cells))
	for i, cell := range rec.cells {
		cells[i] = TrimCell(cell)
	}
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	isTitle := func(cell, title string) bool { return cell == TrimCell(title) }
	repeatsHeader := len(cells) > slices.Index(d.order, "id") && len(cells) <= len(d.titles) && slices.EqualFunc(cells, d.titles[:len(cells)], isTitle)
	if len(cells) == 0 || commentRow.MatchString(cells[0]) || repeatsHeader { // as in concatenated files
		return nil
	}
	return cells
}

// row makes a device of a record, or notes what is wrong with it.
func (d *dnReader) row(rec record) (Row, bool) {
	cells := d.cellsOf(rec)
	line, at := rec.position(0)
	idAt := slices.Index(d.order, "id")
	cell := func(i int) string { // spreadsheets omit empty cells at the end of a row
		if i < len(cells) {
			return cells[i]
		}
		return ""
	}
	switch {
	case len(cells) == 0:
		return Row{}, false
	case len(cells) > len(d.order):
		d.fail(line, at, fmt.Errorf("%s, but the header has %d: quote a cell that contains the delimiter", english.Plural(len(cells), "column"), len(d.order)))
		return Row{}, false
	}
	before := len(d.errs)
	dev := &apipb.DeviceInfo{Provisioned: true}
	for i, column := range d.order {
		if column == "" {
			d.ignored[i] = d.ignored[i] || cell(i) != ""
		} else if err := SetCell(dev, column, cell(i)); err != nil {
			line, at := rec.position(i)
			d.fail(line, at, err)
		}
	}
	for _, i := range d.otherIDs {
		if cell(i) != "" && cell(i) != cell(idAt) && d.Mapped["id"] == "" {
			d.fail(line, at, fmt.Errorf("the columns %q and %q differ: choose the one that has the DNs with --column id=TITLE", d.titles[idAt], d.titles[i]))
			d.otherIDs = nil
			break
		}
	}
	dev.Switch = cmp.Or(dev.Switch, d.Switch)
	for _, name := range slices.Concat([]string{dev.Id}, dev.Aliases) {
		key := [2]string{dev.Switch, name}
		if first, twice := d.seen[key]; twice && name != "" {
			d.fail(line, at, fmt.Errorf("%s is already in line %d", name, first))
		} else {
			d.seen[key] = line
		}
	}
	return Row{line, dev}, len(d.errs) == before
}

// fail notes an error and its position.
func (d *dnReader) fail(line, column int, err error) {
	d.errs = append(d.errs, fmt.Errorf("%s:%d:%d: %.400s", d.file, line, column, err))
}
