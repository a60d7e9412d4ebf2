package setting

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Field is a setting, or a block of settings, in a struct.
type Field struct {
	Name                   string // in the file; empty: it can't be there
	Block, Label, Required bool
	Tag                    reflect.StructTag
	Value                  reflect.Value
	rules                  *rules
}

// rules are the parsed tags that are read for each value, of which a file can have a million.
type rules struct {
	form       form     // its fits is nil if there is none
	oneof      []string // nil: any text
	hasChoices bool     // the type's method replaces oneof
	usual      string   // the default
	hasDefault bool
}

// chooser is a type whose values are known only to the program.
type chooser interface{ Choices() []string }

func rulesOf(f reflect.StructField) *rules {
	r := &rules{form: forms[f.Tag.Get("form")], hasChoices: f.Type.Implements(reflect.TypeFor[chooser]())}
	if texts := f.Tag.Get("oneof"); texts != "" {
		r.oneof = strings.Split(texts, "|")
	}
	r.usual, r.hasDefault = f.Tag.Lookup("default")
	return r
}

// declared holds the fields of each struct type, without values. Status reads the settings of every
// switch, and parsing the tags was most of that.
var declared sync.Map // reflect.Type → []declaration

type declaration struct {
	Field
	inline bool
}

func declarationsOf(t reflect.Type) (all []declaration) {
	if known, ok := declared.Load(t); ok {
		return known.([]declaration)
	}
	for f := range t.Fields() {
		name, kind, _ := strings.Cut(f.Tag.Get("hcl"), ",")
		all = append(all, declaration{inline: kind == "inline",
			Name: name, Block: strings.HasPrefix(kind, "block"), Label: kind == "label", Required: strings.HasSuffix(kind, "required"), Tag: f.Tag, rules: rulesOf(f)})
	}
	declared.Store(t, all)
	return all
}

// Fields lists the settings of a struct in order.
func Fields(v reflect.Value) []Field { return appendFields(make([]Field, 0, v.NumField()), v) }

func appendFields(all []Field, v reflect.Value) []Field {
	for i, d := range declarationsOf(v.Type()) {
		if d.Value = v.Field(i); !d.inline {
			all = append(all, d.Field)
			continue
		}
		for d.Value.Kind() == reflect.Interface || d.Value.Kind() == reflect.Pointer {
			d.Value = d.Value.Elem()
		}
		if d.Value.IsValid() {
			all = appendFields(all, d.Value)
		}
	}
	return all
}

// SetDefaults gives the settings of a struct their defaults, and those of the structs in it.
func SetDefaults(v reflect.Value) {
	for _, f := range Fields(v) {
		if f.Value.Kind() == reflect.Struct {
			SetDefaults(f.Value)
		} else if f.rules.hasDefault {
			_ = f.Set(f.rules.usual) // a test has set each
		}
	}
}

// IsDuration tells a length of time from a number.
func (f Field) IsDuration() bool { return f.Value.Type() == reflect.TypeFor[time.Duration]() }

// Kind is what a value must be, in words. It has no example, which the setting might reject.
func (f Field) Kind() string {
	switch {
	case f.IsDuration():
		return "a duration in quotes"
	case f.Value.Kind() == reflect.Bool:
		return "true or false"
	case f.IsList():
		return "a list of strings in brackets"
	case f.Value.Kind() == reflect.String:
		return "a string in quotes"
	}
	return "a whole number"
}

const anyString = "any string"

// Allowed is what a value may be, in words; the reference page repeats it.
func (f Field) Allowed() string {
	switch span, choices := f.Tag.Get("range"), slices.Clone(f.choices()); {
	case choices != nil:
		last := len(choices) - 1
		for i := range choices {
			choices[i] = strconv.Quote(choices[i])
		}
		return strings.TrimPrefix(strings.Join(choices[:last], ", ")+" or ", " or ") + choices[last]
	case span != "" && f.Tag.Get("off") == "true":
		return "0 (off) or " + span
	case span != "" && f.Tag.Get("off") != "":
		return "0 (" + f.Tag.Get("off") + ") or " + span
	case span != "":
		return span
	case f.rules.form.fits != nil:
		return f.rules.form.says
	case f.Value.Kind() == reflect.Bool:
		return f.Kind()
	}
	return anyString
}

// choices are the texts that a value may be; nil: any. They must not be changed.
func (f Field) choices() []string {
	if f.rules.hasChoices {
		return f.Value.Interface().(chooser).Choices()
	}
	return f.rules.oneof
}

// Must is Kind with what is allowed of it.
func (f Field) Must() string {
	if f.Allowed() == f.Kind() || f.Allowed() == anyString {
		return f.Kind()
	}
	return f.Kind() + ": " + f.Allowed()
}

// Set changes a value that is no list to what a text says, if it may be that.
func (f Field) Set(text string) error {
	wrong := func(shown string, must string) error {
		return fmt.Errorf("%s is %s, but must be %s", f.name(), shown, must)
	}
	switch f.Value.Kind() {
	case reflect.String:
		if err := f.Fits(text); err != nil {
			return err
		}
		f.Value.SetString(text)
	case reflect.Bool:
		on, err := strconv.ParseBool(text)
		if err != nil {
			return wrong(strconv.Quote(text), f.Must())
		}
		f.Value.SetBool(on)
	default:
		n, err := f.number(text)
		if err != nil {
			return wrong(strconv.Quote(text), f.Must())
		}
		from, to, _ := strings.Cut(f.Tag.Get("range"), "..")
		low, _ := f.number(from)
		high, _ := f.number(to)
		if (n < low || n > high) && (n != 0 || f.Tag.Get("off") == "") {
			return wrong(text, f.Allowed())
		}
		f.Value.Set(reflect.ValueOf(n).Convert(f.Value.Type()))
	}
	return nil
}

// SetList changes a list, whose texts must fit.
func (f Field) SetList(texts []string) {
	if f.Value.Kind() == reflect.String {
		f.Value.SetString(strings.Join(texts, ","))
		return
	}
	f.Value.Set(reflect.MakeSlice(f.Value.Type(), len(texts), len(texts)))
	for i, text := range texts {
		f.Value.Index(i).SetString(text)
	}
}

// Fits tells whether a text, or one of a list, may be what it is.
func (f Field) Fits(text string) error {
	fits, choices := f.rules.form.fits, f.choices()
	switch {
	case fits != nil && !fits(text), choices != nil && !slices.Contains(choices, text):
		return fmt.Errorf("%s is %q, but must be %s", f.name(), text, f.Allowed())
	case f.Required && fits == nil && text == "":
		return fmt.Errorf("%s is empty: set it", f.name())
	}
	return nil
}

// number reads a number, or a length of time in nanoseconds.
func (f Field) number(text string) (int64, error) {
	if f.IsDuration() {
		d, err := time.ParseDuration(text)
		return int64(d), err
	}
	return strconv.ParseInt(text, 10, 64)
}

// name is by which people know it.
func (f Field) name() string { return cmp.Or(f.Name, f.Tag.Get("option")) }
