package drivers

import (
	"reflect"
	"testing"

	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/links"
)

// The log has one list of options for a switch: no two settings may share a name there.
func TestNamesInTheLogDiffer(t *testing.T) {
	owner := make(map[string]string)
	add := func(of string, v reflect.Value) {
		for _, f := range setting.Fields(v) {
			name := f.Tag.Get("option")
			if name == "" {
				name = f.Name
			}
			if other, ok := owner[name]; ok && name != "-" {
				t.Errorf("%s has a setting %s, and so has %s", of, name, other)
			}
			owner[name] = of
		}
	}
	add("every link", reflect.ValueOf(new(links.Settings)).Elem())
	for _, p := range All {
		typ := reflect.TypeOf(p.Settings)
		if typ.Kind() == reflect.Pointer {
			typ = typ.Elem()
		}
		add(p.Name, reflect.New(typ).Elem())
	}
	if len(owner) < 30 {
		t.Errorf("found %d settings only", len(owner))
	}
}
