package dnfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// columns are those of the CSV file, in the order that export writes: fields of the
// API's DeviceInfo, texts or lists of texts.
var columns = []string{"switch", "id", "kind", "aliases", "service_from", "site", "default_route", "owner_clients", "further_routes", "dialled_as", "user_id", "display_name", "wrap_up"}

// optionalColumns are exported only if a DN uses them, so that a plain export stays narrow.
var optionalColumns = []string{"user_id", "display_name", "wrap_up"}

// keywords are the values of the columns that take only some. The first is the default.
var keywords = map[string][]string{
	"kind":         {"station", "acd", "route_point", "trunk", "other"},
	"service_from": {"switch", "register", "client"},
}

// Columns returns the columns in the order of an export. The first two identify a DN, and the others are its settings.
func Columns() []string { return slices.Clone(columns) }

// Kinds returns the values of the column kind.
func Kinds() []string { return slices.Clone(keywords["kind"]) }

// ColumnNames lists the columns for a message.
func ColumnNames() string { return strings.Join(columns, ", ") }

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

// Cell is a column's value for display.
func Cell(d *apipb.DeviceInfo, column string) string {
	if isList(column) {
		return joinList(valuesOf(d, column))
	}
	return valuesOf(d, column)[0]
}

// UsedColumns returns some columns without the optional ones that no device uses.
func UsedColumns(columns []string, devices []*apipb.DeviceInfo) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		uses := func(d *apipb.DeviceInfo) bool { return Cell(d, column) != "" }
		return slices.Contains(optionalColumns, column) && !slices.ContainsFunc(devices, uses)
	})
}

// ExportRow is a device's row in an export.
func ExportRow(d *apipb.DeviceInfo, columns []string, forSpreadsheet bool) []string {
	cells := make([]string, len(columns))
	for i, c := range columns {
		cells[i] = writeCell(c, valuesOf(d, c), forSpreadsheet)
	}
	return cells
}

// SetCell replaces a column's value by the content of a cell.
func SetCell(d *apipb.DeviceInfo, column, cell string) error {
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

// DefaultCell returns the value for which an empty cell of a column stands.
func DefaultCell(column string) string {
	if words, ok := keywords[column]; ok {
		return words[0]
	}
	return ""
}
