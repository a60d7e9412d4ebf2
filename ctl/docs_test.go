package ctl

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/lib/loopback"
)

const docs = "../docs/"

var (
	example      = regexp.MustCompile("(?s)```console\n\\$ linkctl ([^\n|]*)[^\n]*\n(.*?)```")
	columnTitles = regexp.MustCompile(`(?m)^[A-Z-]+(?:  +[A-Z-]+)+$`)
	tableColumns = regexp.MustCompile(`"([A-Z-]+(?: [A-Z-]+)+)"`)
)

// The guide's examples have the flags and columns that linkctl has. examples.sh takes their output
// from a real cluster.
func TestGuideMatchesTheCommands(t *testing.T) {
	page, err := os.ReadFile(docs + "guides/linkctl.md")
	if err != nil {
		t.Fatal(err)
	}
	var tables [][]string
	sources, _ := filepath.Glob("*.go") // the pattern is valid
	for _, name := range sources {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range tableColumns.FindAllStringSubmatch(string(source), -1) {
			tables = append(tables, strings.Fields(m[1]))
		}
	}
	checked := 0
	for _, m := range example.FindAllStringSubmatch(string(page), -1) {
		if r := run(t, []string{loopback.Address(t)}, strings.Fields(m[1])...); r.code != exitUnreachable {
			t.Errorf("linkctl %s without a cluster: exit status %d, want %d: %s", m[1], r.code, exitUnreachable, r.err)
		}
		for _, titles := range columnTitles.FindAllString(m[2], -1) {
			checked++
			if !slices.ContainsFunc(tables, func(columns []string) bool { return isSubsequence(strings.Fields(titles), columns) }) {
				t.Errorf("linkctl %s has no table %q: run make docs-examples", m[1], titles)
			}
		}
	}
	if checked < 8 {
		t.Errorf("checked only %d tables", checked)
	}
}

// isSubsequence allows for the empty columns that a table omits.
func isSubsequence(part, whole []string) bool {
	for _, s := range whole {
		if len(part) > 0 && part[0] == s {
			part = part[1:]
		}
	}
	return len(part) == 0
}

var (
	sameFields = regexp.MustCompile("^Prints (.*), as \\[`status`\\]")
	quotedName = regexp.MustCompile("`([a-z_]+)`")
)

// sharedObjects maps a section to the prefix of an object's fields, and to the section and prefix that document them.
var sharedObjects = map[string]struct{ prefix, home, homePrefix string }{
	"members":       {"members[].", "status", "members[]."},
	"links":         {"links[].", "status", "links[]."},
	"gaps":          {"client_losses[].", "alarms", "alarms[]."},
	"calls history": {"calls[].names[].", "calls", "calls[].names[]."},
	"client list":   {"clients[].tokens[].", "token create", ""},
}

func isDocumentedElsewhere(documented map[string]map[string]bool, section, name string) bool {
	shared, ok := sharedObjects[section]
	if !ok {
		return false
	}
	field, ok := strings.CutPrefix(name, shared.prefix)
	return ok && documented[shared.home][shared.homePrefix+field]
}

// docs/reference/cli-json.md lists exactly the fields that the golden files have.
func TestJSONContract(t *testing.T) {
	page, err := os.ReadFile(docs + "reference/cli-json.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]map[string]bool{"": {}} // by section
	section := ""
	field := regexp.MustCompile("^\\| `([^`]+)` \\|")
	for line := range strings.SplitSeq(string(page), "\n") {
		if name, ok := strings.CutPrefix(line, "## "); ok {
			section = name
			documented[section] = map[string]bool{}
		}
		if m := field.FindStringSubmatch(line); m != nil {
			documented[section][m[1]] = true
		}
		if m := sameFields.FindStringSubmatch(line); m != nil {
			for _, name := range quotedName.FindAllStringSubmatch(m[1], -1) {
				documented[section][name[1]] = true
			}
		}
	}
	for section, files := range map[string][]string{
		"status":            {"status", "status-member-down", "status-servers"},
		"alarms":            {"alarms", "alarms-history"},
		"members":           {"members", "members-member-down"},
		"leader show":       {"leader-show"},
		"leader transfer":   {"leader-transfer", "leader-transfer-already"},
		"gaps":              {"gaps"},
		"failover list":     {"failover-list"},
		"links":             {"links"},
		"calls":             {"calls", "calls-one"},
		"calls history":     {"calls-history", "calls-history-one"},
		"trace":             {"trace-dn", "trace-call"},
		"log level":         {"log-level", "log-level-set"},
		"dn list, dn show":  {"dn-list", "dn-show"},
		"dn import, dn set": {"dn-import", "dn-import-dry", "dn-set"},
		"dn delete":         {"dn-delete"},
		"client list":       {"client-list"},
		"client remove":     {"client-remove"},
		"sites":             {"sites"},
		"sessions":          {"sessions"},
		"monitors":          {"monitors"},
		"intents":           {"intents"},
		"resync":            {"resync"},
		"watch":             {"watch"},
	} {
		found := map[string]bool{}
		for _, file := range files {
			f, err := os.Open("testdata/" + file + ".json")
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			for d := json.NewDecoder(f); d.More(); {
				var v any
				if err := d.Decode(&v); err != nil {
					t.Fatalf("%s: %v", file, err)
				}
				fields(v, "", found)
				if at, ok := v.(map[string]any)["applied"]; ok {
					for name := range at.(map[string]any) {
						if !documented[""][name] {
							t.Errorf("docs/reference/cli-json.md doesn't explain %s of applied", name)
						}
					}
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(found)) {
			if !documented[section][name] && !isDocumentedElsewhere(documented, section, name) {
				t.Errorf("docs/reference/cli-json.md doesn't explain %s of %q", name, section)
			}
		}
		for name := range documented[section] {
			if !found[name] {
				t.Errorf("docs/reference/cli-json.md explains %s of %q, which no golden file has", name, section)
			}
		}
	}
}

// fields collects the paths of a document: a.b for objects, a[].b for lists.
// What answers have in the same form (applied, watch's events) counts once.
func fields(v any, at string, found map[string]bool) {
	switch v := v.(type) {
	case map[string]any:
		for name, below := range v {
			path := strings.TrimPrefix(at+"."+name, ".")
			found[path] = true
			if path != "applied" && path != "counters" && path != "events" {
				fields(below, path, found)
			}
		}
	case []any:
		for _, below := range v {
			fields(below, at+"[]", found)
		}
	}
}
