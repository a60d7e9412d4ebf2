package ctl

import (
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// columns are those of the CSV file, in the order that export writes: fields of the
// API's DeviceInfo, texts or lists of texts.
var columns = []string{"switch", "id", "kind", "aliases", "service_from", "site", "default_route", "owner_clients", "further_routes", "dialled_as", "user_id", "display_name"}

// optionalColumns are exported only if a DN uses them, because earlier releases do not know them.
var optionalColumns = []string{"user_id", "display_name"}

// keywords are the values of the columns that take only some. The first is the default.
var keywords = map[string][]string{
	"kind":         {"station", "acd", "route_point", "trunk", "other"},
	"service_from": {"switch", "register", "client"},
}

func columnNames() string { return strings.Join(columns, ", ") }

func columnField(column string) protoreflect.FieldDescriptor {
	return (*apipb.DeviceInfo)(nil).ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(column))
}

func isList(column string) bool { return columnField(column).IsList() }

func valuesOf(d *apipb.DeviceInfo, column string) (values []string) {
	v := d.ProtoReflect().Get(columnField(column))
	if !isList(column) {
		return []string{v.String()}
	}
	for i := range v.List().Len() {
		values = append(values, v.List().Get(i).String())
	}
	return values
}

// cellOf is a column's value for display.
func cellOf(d *apipb.DeviceInfo, column string) string {
	if isList(column) {
		return joinList(valuesOf(d, column))
	}
	return valuesOf(d, column)[0]
}

// usedColumns returns some columns without the optional ones that no device uses.
func usedColumns(columns []string, devices []*apipb.DeviceInfo) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		uses := func(d *apipb.DeviceInfo) bool { return cellOf(d, column) != "" }
		return slices.Contains(optionalColumns, column) && !slices.ContainsFunc(devices, uses)
	})
}

// cellsOf is a device's row in an export.
func cellsOf(d *apipb.DeviceInfo, columns []string, forSpreadsheet bool) []string {
	return each(columns, func(c string) string { return writeCell(c, valuesOf(d, c), forSpreadsheet) })
}

// setCell replaces a column's value by the content of a cell.
func setCell(d *apipb.DeviceInfo, column, cell string) error {
	values, err := readCell(column, cell)
	if err != nil {
		return fmt.Errorf("%s: %w", column, err)
	}
	if column == "id" && len(values) == 0 {
		return errors.New("the id is empty")
	}
	f, m := columnField(column), d.ProtoReflect()
	m.Clear(f)
	for _, v := range values {
		if words, ok := keywords[column]; ok {
			i := slices.IndexFunc(words, func(w string) bool { return w == v || fold(w) == fold(v) })
			if i < 0 {
				return fmt.Errorf("%s is %q: write %s or %s, or leave it empty", column, v, strings.Join(words[:len(words)-1], ", "), words[len(words)-1])
			}
			v = words[i]
		}
		if f.IsList() {
			m.Mutable(f).List().Append(protoreflect.ValueOfString(v))
		} else {
			m.Set(f, protoreflect.ValueOfString(v))
		}
	}
	return nil
}

// row is one DN as a file has it.
type row struct {
	line   int // of its first byte
	device *apipb.DeviceInfo
}

// fileErrors are the errors of a file, in its order.
type fileErrors []error

const (
	shownErrors = 20   // lines of errors or warnings that are printed
	mostErrors  = 1000 // reading stops after so many
)

func (e fileErrors) Error() string { return errors.Join(e...).Error() }

// readDNs parses a decoded CSV file. notes describe the parts that were skipped. Rows keep an
// empty switch if neither they nor the options name one. An error is a fileErrors.
func readDNs(file string, text []byte, o csvOptions) (rows []row, notes []string, err error) {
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
func newDNReader(file string, text []byte, o csvOptions) *dnReader {
	d := &dnReader{csvOptions: o, file: file, seen: map[[2]string]int{}}
	h, ok := findHeader(text, o)
	if !ok {
		d.fail(1, 1, noHeader(text, o))
		return d
	}
	if h.skipped > 0 {
		d.notes = append(d.notes, fmt.Sprintf("%s above the header in line %d ignored", plural(h.skipped, "line"), h.line))
	}
	d.text, d.linesAbove = text[h.offset:], h.line-1
	d.csv = newCSVReader(d.text, h.delimiter)
	d.header()
	return d
}

type dnReader struct {
	csvOptions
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
	errs  fileErrors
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
	cells := each(rec.cells, trimCell)
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	isTitle := func(cell, title string) bool { return cell == trimCell(title) }
	repeatsHeader := len(cells) > slices.Index(d.order, "id") && len(cells) <= len(d.titles) && slices.EqualFunc(cells, d.titles[:len(cells)], isTitle)
	if len(cells) == 0 || commentRow.MatchString(cells[0]) || repeatsHeader { // as in concatenated files
		return nil
	}
	return cells
}

// row makes a device of a record, or notes what is wrong with it.
func (d *dnReader) row(rec record) (row, bool) {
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
		return row{}, false
	case len(cells) > len(d.order):
		d.fail(line, at, fmt.Errorf("%s, but the header has %d: quote a cell that contains the delimiter", plural(len(cells), "column"), len(d.order)))
		return row{}, false
	}
	before := len(d.errs)
	dev := &apipb.DeviceInfo{Provisioned: true}
	for i, column := range d.order {
		if column == "" {
			d.ignored[i] = d.ignored[i] || cell(i) != ""
		} else if err := setCell(dev, column, cell(i)); err != nil {
			line, at := rec.position(i)
			d.fail(line, at, err)
		}
	}
	for _, i := range d.otherIDs {
		if cell(i) != "" && cell(i) != cell(idAt) && d.mapped["id"] == "" {
			d.fail(line, at, fmt.Errorf("the columns %q and %q differ: choose the one that has the DNs with --column id=TITLE", d.titles[idAt], d.titles[i]))
			d.otherIDs = nil
			break
		}
	}
	dev.Switch = or(dev.Switch, d.sw)
	for _, name := range slices.Concat([]string{dev.Id}, dev.Aliases) {
		key := [2]string{dev.Switch, name}
		if first, twice := d.seen[key]; twice && name != "" {
			d.fail(line, at, fmt.Errorf("%s is already in line %d", name, first))
		} else {
			d.seen[key] = line
		}
	}
	return row{line, dev}, len(d.errs) == before
}

// fail notes an error and its position.
func (d *dnReader) fail(line, column int, err error) {
	d.errs = append(d.errs, fmt.Errorf("%s:%d:%d: %.400s", d.file, line, column, err))
}
