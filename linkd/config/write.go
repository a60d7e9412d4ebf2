package config

import (
	"bytes"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/holdline/holdline/linkd/internal/setting"
)

// Write returns a file with the same content. Settings at their defaults are left out.
func (s *Shared) Write() []byte { return write(reflect.ValueOf(s).Elem(), false) }

// String returns the node's file without the settings at their defaults. A setting that may hold a secret is masked.
func (c *Config) String() string { return string(write(reflect.ValueOf(c).Elem(), true)) }

// write formats a struct as HCL. own includes the settings that belong to one node.
func write(v reflect.Value, own bool) []byte {
	w := &writer{own: own, defaults: make(map[reflect.Type][]setting.Field)}
	w.body(v, setting.Fields(v), "")
	return w.Bytes()
}

// writer produces text directly, in the layout of hclwrite.Format. Building an hclwrite tree
// instead takes over a kilobyte per line.
type writer struct {
	bytes.Buffer
	own      bool
	defaults map[reflect.Type][]setting.Field
	pending  []setting.Field // consecutive settings, whose "=" are aligned
}

func (w *writer) body(v reflect.Value, fields []setting.Field, indent string) {
	defaults, ok := w.defaults[v.Type()]
	if !ok {
		defaults = setting.Fields(fresh(reflect.New(v.Type()).Elem()))
		w.defaults[v.Type()] = defaults
	}
	if s, ok := v.Addr().Interface().(*Switch); ok {
		defaults = s.defaults()
	}
	start := w.Len()
	for _, f := range fields {
		switch {
		case f.Label || f.Name == "":
		case !f.Block && !f.Required && sameValue(f.Value, named(defaults, f.Name).Value):
		case !w.own && f.Tag.Get("own") != "":
		case !f.Block:
			w.pending = append(w.pending, f)
		case f.Value.Kind() == reflect.Slice:
			for i := range f.Value.Len() {
				if w.flush(indent); i == 0 && w.Len() > start {
					w.WriteByte('\n')
				}
				w.block(f.Name, f.Value.Index(i), indent)
			}
		case f.Value.Kind() != reflect.Pointer || !f.Value.IsNil():
			w.flush(indent)
			w.block(f.Name, reflect.Indirect(f.Value), indent)
		}
	}
	w.flush(indent)
}

func (w *writer) block(name string, v reflect.Value, indent string) {
	fields := setting.Fields(v)
	w.WriteString(indent + name)
	for _, f := range fields {
		if f.Label {
			w.WriteString(" " + Quote(f.Value.String()))
		}
	}
	w.WriteString(" {\n")
	w.body(v, fields, indent+"  ")
	w.WriteString(indent + "}\n")
}

func (w *writer) flush(indent string) {
	width := 0
	for _, f := range w.pending {
		width = max(width, len(f.Name))
	}
	for _, f := range w.pending {
		fmt.Fprintf(w, "%s%-*s = %s\n", indent, width, f.Name, literal(f))
	}
	w.pending = w.pending[:0]
}

func named(fields []setting.Field, name string) setting.Field {
	for i := range fields {
		if fields[i].Name == name {
			return fields[i]
		}
	}
	return setting.Field{}
}

// sameValue compares two values of a setting.
func sameValue(a, b reflect.Value) bool {
	if a.Kind() != reflect.Slice {
		return a.Equal(b)
	}
	if a.Len() != b.Len() {
		return false
	}
	for i := range a.Len() {
		if !a.Index(i).Equal(b.Index(i)) {
			return false
		}
	}
	return true
}

// literal is a setting's value in HCL.
func literal(f setting.Field) string {
	switch v := f.Value; {
	case f.Tag.Get("secret") != "":
		return Quote("(secret)")
	case f.IsDuration():
		return Quote(shortly(time.Duration(v.Int())))
	case v.Kind() == reflect.Bool:
		return strconv.FormatBool(v.Bool())
	case f.IsList():
		texts := f.Items()
		for i := range texts {
			texts[i] = Quote(texts[i])
		}
		return "[" + strings.Join(texts, ", ") + "]"
	case v.Kind() == reflect.String:
		return Quote(v.String())
	}
	return strconv.FormatInt(f.Value.Convert(reflect.TypeFor[int64]()).Int(), 10)
}

// Quote returns an HCL string literal that contains no template sequence.
func Quote(s string) string {
	var b strings.Builder
	b.Grow(len(s) + 2)
	b.WriteByte('"')
	braces := strings.Contains(s, "{")
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case unicode.IsPrint(r) && !(braces && (r == '$' || r == '%')):
			b.WriteRune(r)
		case r > 0xffff:
			fmt.Fprintf(&b, `\U%08x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// shortly formats a duration without trailing zero units: 1h, not 1h0m0s.
func shortly(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
