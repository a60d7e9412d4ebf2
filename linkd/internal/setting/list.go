package setting

import (
	"reflect"
	"strings"
)

// List is a list setting for a struct that must stay comparable. It holds its texts separated by
// commas, as the log does, so their form must not allow one.
type List string

// Items returns the texts.
func (l List) Items() []string {
	if l == "" {
		return nil
	}
	return strings.Split(string(l), ",")
}

// IsList reports whether a setting is a slice or a List.
func (f Field) IsList() bool {
	return f.Value.Kind() == reflect.Slice || f.Value.Type() == reflect.TypeFor[List]()
}

// Items returns the texts of a list.
func (f Field) Items() []string {
	if f.Value.Kind() == reflect.String {
		return List(f.Value.String()).Items()
	}
	texts := make([]string, f.Value.Len())
	for i := range texts {
		texts[i] = f.Value.Index(i).String()
	}
	return texts
}
