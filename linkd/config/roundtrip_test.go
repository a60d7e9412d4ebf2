package config

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// written are a struct's settings as a file has them: all that the log keeps.
func written(v reflect.Value) string {
	var b strings.Builder
	for _, f := range setting.Fields(v) {
		_, always := f.Tag.Lookup("default")
		switch kind := f.Value.Kind(); {
		case f.Block && kind == reflect.Pointer && !f.Value.IsNil():
			fmt.Fprintf(&b, "%s {\n%s}\n", f.Name, written(f.Value.Elem()))
		case f.Block || f.Label || f.Name == "" || f.Tag.Get("option") == "-" || !always && f.Value.IsZero():
		case f.IsList():
			fmt.Fprintf(&b, "%s = [%s]\n", f.Name, strings.ReplaceAll(strings.Trim(fmt.Sprintf("%q", f.Items()), "[]"), `" "`, `", "`))
		case kind == reflect.String || f.IsDuration():
			fmt.Fprintf(&b, "%s = %q\n", f.Name, fmt.Sprint(f.Value))
		case kind == reflect.Bool:
			fmt.Fprintf(&b, "%s = %t\n", f.Name, f.Value.Bool())
		default:
			fmt.Fprintf(&b, "%s = %d\n", f.Name, f.Value.Convert(reflect.TypeFor[int64]()).Int())
		}
	}
	return b.String()
}

// change gives a setting another value than its default.
func change(t *testing.T, f setting.Field) {
	t.Helper()
	if f.IsList() {
		f.SetList(map[string][]string{
			"text": {"Basic Call", "Do Not Disturb"}, "sound": {"a=custom/a", "b=b"}, "audio": {"a=http://m.example/a?b=c", "b=file:///b"}, "variable": {"A", "user.b"},
		}[f.Tag.Get("form")])
		return
	}
	if f.Name == "monitor_private_data" {
		f.Value.SetString("<a/>")
		return
	}
	before := fmt.Sprint(f.Value)
	low, high, _ := strings.Cut(f.Tag.Get("range"), "..")
	texts := append(strings.Split(f.Tag.Get("oneof"), "|"), low, high, "true", "90s", "text", "Local/{dn}@q", "eltex-ecss")
	for _, text := range texts {
		if text != "" && f.Set(text) == nil && fmt.Sprint(f.Value) != before {
			return
		}
	}
	t.Fatalf("no other value for %s", f.Name)
}

// What a file says of a switch comes back from the log's options whole, whatever the
// switch speaks.
func TestSettingsSurviveTheLog(t *testing.T) {
	for _, p := range drivers.All {
		t.Run(p.Name, func(t *testing.T) {
			want := Switch{Name: "s"}
			fields := setting.Fields(fresh(reflect.ValueOf(&want).Elem()))
			changed := 0
			for i := 0; i < len(fields); i++ {
				f := fields[i]
				switch {
				case f.Block && f.Name == p.Name:
					f.Value.Set(reflect.New(f.Value.Type().Elem()))
					fields = append(fields, setting.Fields(fresh(f.Value.Elem()))...)
				case f.Name == "profile" && p.Name != "csta", f.Name == "separate_servers" && !p.Softswitch: // which are errors
				case !f.Block && !f.Label && f.Tag.Get("option") != "-" && f.Name != "":
					change(t, f)
					changed++
				}
			}
			if changed < 20 {
				t.Fatalf("changed %d settings only", changed)
			}
			var got Switch
			fresh(reflect.ValueOf(&got).Elem())
			if err := setting.Read(setting.Options(&want), &got); err != nil {
				t.Fatal(err)
			}
			file := written(reflect.ValueOf(&got).Elem())
			if diff := cmp.Diff(written(reflect.ValueOf(&want).Elem()), file); diff != "" {
				t.Errorf("-before +after the log\n%s", diff)
			}
			c, err := Parse("x.hcl", withSwitch("protocol = "+strconv.Quote(p.Name)+"\n"+file))
			if err != nil {
				t.Fatalf("%v\n%s", err, file)
			}
			if diff := cmp.Diff(file, written(reflect.ValueOf(&c.Switches[0]).Elem())); diff != "" {
				t.Errorf("-before +after the file\n%s", diff)
			}
		})
	}
}
