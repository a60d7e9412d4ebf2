package config

import (
	"cmp"
	"context"
	"fmt"
	"math/big"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/zclconf/go-cty/cty"
)

// decoder fills structs from a file's body and remembers where each value
// stands.
type decoder struct {
	ctx     context.Context
	file    string
	lenient bool          // see doubt
	seeded  bool          // see seedMismatch
	at      map[any]place // by pointer to the field

	errs, warnings Errors
	warned         int // including the warnings that are not listed
}

var fileStart = place{1, 1}

func newDecoder(ctx context.Context, file string) *decoder {
	return &decoder{ctx: ctx, file: file, at: make(map[any]place)}
}

// isDN tells whether a struct is a DN or a range of DNs.
func isDN(t reflect.Type) bool { return t == reflect.TypeFor[DN]() || t == reflect.TypeFor[Range]() }

// body fills one struct. where names the block in errors, at is its header.
func (d *decoder) body(b *body, v reflect.Value, where string, at place) {
	fields, dn := setting.Fields(v), isDN(v.Type())
	d.strangers(b, fields, where)
	d.at[v.Addr().Interface()] = at
	for _, f := range fields {
		switch a := b.attribute(f.Name); {
		case f.Label || f.Name == "":
		case f.Block:
			d.blocks(b, f, where, at)
		case a != nil:
			if d.attribute(a, f, dn); f.Tag.Get("instead") != "" && b.attribute(f.Tag.Get("instead")) != nil {
				d.errorf(d.at[f.Value.Addr().Interface()], "%s has both %s and %s: remove one", where, f.Tag.Get("instead"), f.Name)
			} else if f.Tag.Get("instead") != "" && f.Value.Len() == 0 {
				d.errorf(d.at[f.Value.Addr().Interface()], "%s has an empty %s list: name one or more", where, f.Name)
			}
		case dn && !f.Required: // no check refers to it, and there are many DNs
		default:
			d.at[f.Value.Addr().Interface()] = at
			if text := os.Getenv(f.Tag.Get("env")); text != "" {
				d.wrong(at, f.Set(text))
			} else if f.Required && !slices.ContainsFunc(fields, b.replaces(f)) {
				d.errorf(at, "%s has no %s: add %s = <%s>", cmp.Or(where, "the file"), f.Name, f.Name, f.Allowed())
			}
		}
	}
}

// replaces returns the test for a setting that the body has in place of a required one.
func (b *body) replaces(required setting.Field) func(setting.Field) bool {
	return func(f setting.Field) bool { return f.Tag.Get("instead") == required.Name && b.attribute(f.Name) != nil }
}

// strangers reports what a body must not have.
func (d *decoder) strangers(b *body, fields []setting.Field, where string) {
	isStranger := func(a attribute) bool {
		f := named(fields, a.name)
		return f.Name == "" || f.Block || f.Label
	}
	if len(b.blocks) == 0 && !slices.ContainsFunc(b.attributes, isStranger) {
		return // as for most DNs
	}
	var attrs, blocks []string
	for _, f := range fields {
		if f.Block {
			blocks = append(blocks, f.Name)
		} else if !f.Label && f.Name != "" {
			attrs = append(attrs, f.Name)
		}
	}
	check := func(at place, kind, name string, mine, others []string, mixed string) {
		if len(d.errs) >= maxErrors {
			return
		}
		if slices.Contains(others, name) {
			d.errorf(at, mixed, name, name)
		} else if !slices.Contains(mine, name) {
			d.errorf(at, "%s has no %s %q%s", cmp.Or(where, "the file"), kind, name, hint(name, mine))
		}
	}
	for _, a := range b.attributes {
		check(a.nameAt, "setting", a.name, attrs, blocks, "%s is a block: write %s { ... } without \"=\"")
	}
	for _, blk := range b.blocks {
		check(blk.at, "block", blk.kind, blocks, attrs, "%s is a setting: write %s = ...")
	}
}

func hint(name string, names []string) string {
	if len(names) == 0 {
		return ": none is allowed here"
	}
	if n := nearest(name, names); n != "" {
		return fmt.Sprintf(": did you mean %s? Allowed: %s", n, strings.Join(names, ", "))
	}
	return ": allowed: " + strings.Join(names, ", ")
}

// fresh gives a struct its defaults, and a switch room for what each protocol has of its own.
func fresh(v reflect.Value) reflect.Value {
	if s, ok := v.Addr().Interface().(*Switch); ok {
		s.Own = drivers.All.Settings()
	}
	setting.SetDefaults(v)
	return v
}

// blocks fills a field from all blocks of its type.
func (d *decoder) blocks(b *body, f setting.Field, where string, at place) {
	found := slices.DeleteFunc(slices.Clone(b.blocks), func(blk *block) bool { return blk.kind != f.Name })
	v := f.Value
	if v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), len(found), len(found)))
		for i := 0; i < len(found) && !d.stopped(); i++ {
			d.block(found[i], fresh(v.Index(i)), where)
			found[i].body = body{} // free the syntax tree as the result grows
		}
		d.sameLabels(found)
		return
	}
	if len(found) == 0 {
		if f.Required {
			d.errorf(at, "%s has no block %s: add %s { ... }", cmp.Or(where, "the file"), f.Name, f.Name)
		} else if v.Kind() == reflect.Struct {
			d.body(new(body), v, where, at) // where its settings would stand
		}
		return
	}
	for _, again := range found[1:] {
		d.errorf(again.at, "duplicate block %s: only one is allowed, and the first is in line %d", f.Name, found[0].at.line)
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = fresh(v.Elem())
	}
	d.block(found[0], v, where)
}

// block fills one struct from one block, its label first.
func (d *decoder) block(blk *block, v reflect.Value, where string) {
	labels := slices.DeleteFunc(setting.Fields(v), func(f setting.Field) bool { return !f.Label })
	here := strings.TrimSpace(where + " " + blk.kind)
	if len(blk.labels) != len(labels) {
		want := blk.kind + " { ... }"
		for _, f := range labels {
			want = fmt.Sprintf("%s %q { ... }", blk.kind, f.Name)
		}
		d.errorf(blk.at, "%s has %d labels: write %s", here, len(blk.labels), want)
	} else {
		for i, f := range labels {
			here = fmt.Sprintf("%s %q", here, blk.labels[i].text)
			d.at[f.Value.Addr().Interface()] = blk.labels[i].at
			d.set(blk.labels[i].at, f, []string{blk.labels[i].text}, isDN(v.Type()))
		}
	}
	if s, ok := v.Addr().Interface().(*Switch); ok {
		if a := blk.body.attribute("profile"); a != nil && a.value.Type() == cty.String && a.value.IsKnown() && !a.value.IsNull() {
			s.applyProfile(profile.Name(a.value.AsString()))
		}
	}
	d.body(&blk.body, v, here, blk.at)
}

func (d *decoder) sameLabels(blocks []*block) {
	first := make(map[string]place)
	for _, blk := range blocks {
		if len(blk.labels) != 1 {
			continue
		}
		if f, ok := first[blk.labels[0].text]; ok {
			d.errorf(blk.labels[0].at, "duplicate %s %q: names must be unique, and the first is in line %d", blk.kind, blk.labels[0].text, f.line)
			continue
		}
		first[blk.labels[0].text] = blk.labels[0].at
	}
}

// attribute fills one field. dn is set for the settings of DNs.
func (d *decoder) attribute(a *attribute, f setting.Field, dn bool) {
	d.at[f.Value.Addr().Interface()] = a.at
	if a.value.Type() == cty.NilType {
		d.errorf(a.at, "%s must be a literal value: %s; variables and functions are not supported", f.Name, f.Kind())
		return
	}
	texts, ok := textsOf(a.value, f)
	switch {
	case !ok && a.number != "" && f.Value.Kind() == reflect.String && !f.IsList() && f.Fits(a.number) == nil:
		d.errorf(a.at, "%s is the number %s, but must be quoted: write %[1]s = %[2]q", f.Name, a.number)
	case !ok:
		d.errorf(a.at, "%s is %s, but must be %s", f.Name, shown(a.value), f.Must())
	default:
		for i, exact := range a.exact {
			if len(a.exact) == len(texts) && cty.NormalizeString(exact) == texts[i] {
				texts[i] = exact
			}
		}
		d.set(a.at, f, texts, dn)
	}
}

// set gives a field its value: the texts of a list, or one text.
func (d *decoder) set(at place, f setting.Field, texts []string, dn bool) {
	switch {
	case f.IsList():
		d.fit(at, f, texts, dn)
		f.SetList(texts)
	case f.Value.Kind() == reflect.String:
		d.fit(at, f, texts, dn)
		f.Value.SetString(texts[0])
	default:
		d.wrong(at, f.Set(texts[0]))
	}
}

// fit checks texts against their setting. The free-text settings of DNs are stored whatever
// their form.
func (d *decoder) fit(at place, f setting.Field, texts []string, dn bool) {
	report, tolerated := d.errorf, d.lenient && dn && !f.Required && f.Tag.Get("form") != ""
	if tolerated {
		report = d.warnf
	}
	seen := make(map[string]bool)
	for _, text := range texts {
		if seen[text] {
			report(at, "%s lists %q twice: remove the duplicate", f.Name, text)
		}
		seen[text] = true
		if err := f.Fits(text); err != nil && tolerated {
			report(at, "%s %q is accepted, but should be %s", f.Name, text, f.Allowed())
		} else if err != nil {
			report(at, "%v", err)
		}
	}
}

// textsOf are a value's texts: those of a list, or the only one. A value of another kind
// than the setting's has none.
func textsOf(val cty.Value, f setting.Field) (texts []string, ok bool) {
	kind, is := f.Value.Kind(), val.Type()
	switch {
	case val.IsNull() || !val.IsWhollyKnown():
	case f.IsList():
		if !is.IsTupleType() {
			return nil, false
		}
		for _, v := range val.AsValueSlice() {
			if v.IsNull() || v.Type() != cty.String {
				return nil, false
			}
			texts = append(texts, v.AsString())
		}
		return texts, true
	case (kind == reflect.String || f.IsDuration()) && is == cty.String:
		return []string{val.AsString()}, true
	case kind == reflect.Bool && is == cty.Bool:
		return []string{strconv.FormatBool(val.True())}, true
	case f.Value.CanConvert(reflect.TypeFor[int64]()) && !f.IsDuration() && is == cty.Number:
		n, accuracy := val.AsBigFloat().Int64()
		return []string{strconv.FormatInt(n, 10)}, accuracy == big.Exact
	}
	return nil, false
}

// shown is a wrong value, shortened.
func shown(v cty.Value) string {
	switch {
	case v.IsNull():
		return "null"
	case v.Type() == cty.String:
		return strconv.Quote(v.AsString())
	case v.Type() == cty.Number:
		return v.AsBigFloat().Text('g', 12)
	case v.Type() == cty.Bool:
		return strconv.FormatBool(v.True())
	default:
		return "a " + strings.TrimPrefix(v.Type().FriendlyName(), "a ")
	}
}
