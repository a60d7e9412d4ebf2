package config

import (
	"cmp"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/setting"
)

const page = "../../docs/reference/configuration.md"

var update = flag.Bool("update", false, "regenerate the settings reference")

// blocksOf lists what each block of a file may have, by its path, like "switch link".
func blocksOf(v reflect.Value, path string, into map[string][]setting.Field) {
	for _, f := range setting.Fields(fresh(v)) {
		if !f.Block {
			if f.Name != "" {
				into[path] = append(into[path], f)
			}
			continue
		}
		typ := f.Value.Type()
		if typ.Kind() != reflect.Struct {
			typ = typ.Elem()
		}
		here := strings.TrimSpace(path + " " + f.Name)
		into[here] = nil
		blocksOf(reflect.New(typ).Elem(), here, into)
	}
}

func allBlocks() map[string][]setting.Field {
	blocks := make(map[string][]setting.Field)
	blocksOf(reflect.New(reflect.TypeFor[Config]()).Elem(), "", blocks)
	return blocks
}

const tableHead = "| Name | Values | Default | Description |\n|---|---|---|---|\n"

// generated matches a block's table, or the list of the settings that it shares and a table of any others.
// It captures the block that describes the shared ones.
var generated = regexp.MustCompile("(?m)^As in \\[`([a-z_ ]+)`\\].*\n(?:\n(?:\\|.*\n)+)?|(?:^\\|.*\n)+")

// namedForms are the forms of values that the page defines once.
var namedForms = map[string]string{"name": "name", "text": "text", "dn": "DN", "prefix": "network", "numbers": "numbers"}

// A row is the part of a setting's documentation that its tags decide. def is empty if they give no default.
type row struct{ name, values, def string }

func rowsOf(settings []setting.Field) []row {
	var rows []row
	for _, f := range settings {
		r := row{name: "`" + f.Name + "`", values: cmp.Or(namedForms[f.Tag.Get("form")], f.Allowed())}
		if f.IsList() {
			r.values = "list: " + r.values
		}
		if tag, ok := f.Tag.Lookup("default"); ok {
			r.def = "`" + tag + "`"
		} else if f.Value.Kind() == reflect.Bool {
			r.def = "`false`"
		}
		if f.Label {
			r.name = "label"
		}
		if f.Required || f.Label {
			r.def = "required"
		}
		rows = append(rows, r)
	}
	return rows
}

// table generates a block's table from the settings' tags. It keeps the old one's descriptions, and
// its defaults for settings that are stored unset and get their value where they are used.
// A setting without a description is only named if the block base has it with the same values and default.
func table(t *testing.T, blocks map[string][]setting.Field, path, base, old string) string {
	described, defaults := make(map[string]string), make(map[string]string)
	for line := range strings.SplitSeq(old, "\n") {
		if cells := strings.SplitN(strings.Trim(line, "| "), " | ", 4); len(cells) == 4 {
			defaults[cells[0]], described[cells[0]] = cells[2], cells[3]
		}
	}
	var shared, own []string
	for _, r := range rowsOf(blocks[path]) {
		if described[r.name] == "" && slices.Contains(rowsOf(blocks[base]), r) {
			shared = append(shared, r.name)
			continue
		}
		if described[r.name] == "" {
			t.Errorf("%s: %s in %s has no description: run make docs, then fill in its row", page, r.name, path)
		}
		if defaults[r.name] == "required" { // only the tag decides that
			delete(defaults, r.name)
		}
		cells := []string{r.name, r.values, cmp.Or(r.def, defaults[r.name], "none"), described[r.name]}
		own = append(own, "| "+strings.Join(cells, " | ")+" |\n")
	}
	var parts []string
	if len(shared) > 0 {
		anchor := strings.ReplaceAll(base, " ", "-")
		parts = append(parts, "As in [`"+base+"`](#"+anchor+"): "+strings.Join(shared, ", ")+".\n")
	}
	if len(own) > 0 {
		parts = append(parts, tableHead+strings.Join(own, ""))
	}
	return strings.Join(parts, "\n")
}

// The reference has a section for every block, and each setting's values and default are the code's.
func TestSettingsReference(t *testing.T) {
	src, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	blocks := allBlocks()
	if len(blocks) < 12 {
		t.Fatalf("only %d kinds of block found", len(blocks))
	}
	text := string(src)
	for _, path := range slices.Sorted(maps.Keys(blocks)) {
		if heading := "\n## `" + path + "`\n"; !strings.Contains(text, heading) {
			text += heading + "\n" + tableHead
		}
	}
	sections := strings.Split(text, "\n## ")
	for i, section := range sections {
		title, _, _ := strings.Cut(section, "\n")
		if !strings.HasPrefix(title, "`") {
			continue
		}
		path := strings.Trim(title, "`")
		_, ok := blocks[path]
		m := generated.FindStringSubmatch(section)
		if !ok || m == nil {
			t.Errorf("%s: section %s needs a block of that name and a table", page, title)
			continue
		}
		old, base := m[0], m[1]
		sections[i] = strings.Replace(section, old, table(t, blocks, path, base, old), 1)
	}
	switch fresh := strings.Join(sections, "\n## "); {
	case fresh == string(src):
	case *update:
		if err := os.WriteFile(page, []byte(fresh), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date: run make docs", page)
	}
}

var (
	hclExample = regexp.MustCompile("(?ms)^```hcl\n(.*?)^```$")
	ofASwitch  = regexp.MustCompile(`^(dn|dn_range|link|asterisk|broadworks) `)
)

// Every HCL example in the manual is valid, once the blocks that it takes for granted are added.
func TestManualExamples(t *testing.T) {
	names, err := filepath.Glob("../../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, name := range names {
		src, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range hclExample.FindAllStringSubmatch(string(src), -1) {
			checked++
			text := m[1]
			const pbx = "switch \"pbx\" {\nlink \"given\" { address = \"h:1\" }\n"
			switch {
			case ofASwitch.MatchString(text):
				text = pbx + text + "}\n" + strings.NewReplacer("pbx", "pbx2", "given", "second").Replace(pbx) + "}\n"
			case !strings.Contains(text, `switch "pbx" {`):
				text += pbx + "}\n"
			}
			if !strings.Contains(text, "node {") {
				text += strings.Replace(small, "cluster {", `cluster {
  peer "n2" { address = "h2:7400" }
  peer "n3" { address = "h3:7400" }`, 1)
			}
			if _, err := Parse(name, []byte(text)); err != nil {
				t.Errorf("%v\nin:\n%s", err, text)
			}
		}
	}
	if checked < 4 {
		t.Errorf("checked only %d examples", checked)
	}
}

// Tags are read without errors in the code; here they are proved right: ranges and
// defaults can be read, and defaults are allowed.
func TestTags(t *testing.T) {
	secret := regexp.MustCompile("(password|secret|token)$")
	for path, settings := range allBlocks() {
		for _, f := range settings {
			bad := func(what string, err error) {
				if err != nil {
					t.Errorf("%s %s: %s: %v", path, f.Name, what, err)
				}
			}
			def, ok := f.Tag.Lookup("default")
			if secret.MatchString(f.Name) {
				t.Errorf("%s %s: secrets are in files and the environment, which nobody sends on with the settings", path, f.Name)
			}
			if f.Required && ok {
				t.Errorf("%s %s: required and with a default", path, f.Name)
			}
			if form := f.Tag.Get("form"); form != "" && f.Allowed() == "any string" {
				t.Errorf("%s %s: no form %q", path, f.Name, form)
			}
			if f.Kind() == "a whole number" || f.IsDuration() {
				low, high, _ := strings.Cut(f.Tag.Get("range"), "..")
				bad("the least", f.Set(low))
				bad("the most", f.Set(high))
			}
			if ok {
				bad("default", f.Set(def))
			}
		}
	}
}
