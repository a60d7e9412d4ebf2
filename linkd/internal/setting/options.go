package setting

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Options are the settings of a struct as the log has them, sorted by name. What isn't
// set and has no default has none.
func Options(v any) []*fsmpb.Option {
	out := options(reflect.ValueOf(v).Elem())
	slices.SortFunc(out, func(a, b *fsmpb.Option) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

func options(v reflect.Value) (out []*fsmpb.Option) {
	for _, f := range Fields(v) {
		_, always := f.Tag.Lookup("default")
		switch {
		case f.Block && f.Value.Kind() == reflect.Pointer && !f.Value.IsNil():
			out = append(out, options(f.Value.Elem())...)
		case f.Tag.Get("sparse") != "" && f.logged() == f.Tag.Get("default"):
		case f.Name != "" && f.option() != "" && (always || !f.Value.IsZero()):
			out = append(out, &fsmpb.Option{Name: f.option(), Value: f.logged()})
		}
	}
	return out
}

// Of makes a struct whose settings have their defaults, but for what options say. Those
// that it doesn't have or that can't be read count for nothing.
func Of[T any](options []*fsmpb.Option) T {
	var v T
	SetDefaults(reflect.ValueOf(&v).Elem())
	_ = Read(options, &v)
	return v
}

// Read gives options to structs, the last of a name counts; a block is made if one of
// its own is among them. What can't be read changes nothing: the error is about the
// first such option.
func Read(options []*fsmpb.Option, into ...any) error {
	var bad error
	var structs [][]Field
	for _, v := range into {
		structs = append(structs, Fields(reflect.ValueOf(v).Elem()))
	}
	for _, o := range options {
		known := false
		for _, fields := range structs {
			ok, err := read(o, fields)
			known, bad = known || ok, cmp.Or(bad, err)
		}
		if !known {
			bad = cmp.Or(bad, fmt.Errorf("unknown setting %s", o.Name))
		}
	}
	return bad
}

// read gives an option to the setting that it is for, if the struct has it.
func read(o *fsmpb.Option, fields []Field) (known bool, err error) {
	for _, f := range fields { // before the blocks, whose defaults are slow to set
		if o.Name != "" && f.option() == o.Name {
			return true, f.setLogged(o.Value)
		}
	}
	for _, f := range fields {
		if !f.Block || f.Value.Kind() != reflect.Pointer {
			continue
		}
		block := f.Value
		if block.IsNil() {
			block = reflect.New(f.Value.Type().Elem())
			SetDefaults(block.Elem())
		}
		if known, err = read(o, Fields(block.Elem())); known {
			f.Value.Set(block)
			return known, err
		}
	}
	return false, nil
}

// option is its name in the log; empty: it is never there.
func (f Field) option() string {
	if f.Block || f.Label || f.Tag.Get("option") == "-" {
		return ""
	}
	return cmp.Or(f.Tag.Get("option"), f.Name)
}

// logged is the value as the log has it.
func (f Field) logged() string {
	switch v := f.Value; {
	case f.IsDuration():
		if unit, err := time.ParseDuration("1" + f.Tag.Get("unit")); err == nil {
			return strconv.FormatInt(v.Int()/int64(unit), 10)
		}
		return time.Duration(v.Int()).String()
	case f.IsList():
		return strings.Join(f.Items(), ",")
	case v.Kind() == reflect.String:
		return f.translated(v.String(), "oneof", "words")
	case v.Kind() == reflect.Bool:
		return strconv.FormatBool(v.Bool())
	}
	return strconv.FormatInt(f.Value.Convert(reflect.TypeFor[int64]()).Int(), 10)
}

// setLogged is Set for a value as the log has it.
func (f Field) setLogged(text string) error {
	if !f.IsList() {
		return f.Set(f.translated(text, "words", "oneof") + f.Tag.Get("unit"))
	}
	texts := strings.Split(text, ",")
	for i := range texts {
		texts[i] = strings.TrimSpace(texts[i])
	}
	f.SetList(texts)
	return nil
}

// translated gives a text of one tag's list as the other's has it.
func (f Field) translated(text, from, to string) string {
	i := slices.Index(strings.Split(f.Tag.Get(from), "|"), text)
	if i < 0 || f.Tag.Get("words") == "" {
		return text
	}
	return strings.Split(f.Tag.Get(to), "|")[i]
}
