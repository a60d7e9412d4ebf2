package linkd_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/holdline/holdline/transport/raftnet"
)

// pages are all Markdown files, by path from the root.
func pages(t *testing.T) map[string]string {
	t.Helper()
	found := make(map[string]string)
	names, err := filepath.Glob("../*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"../docs", "../fsm", "../linkd", "../transport"} {
		err = filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
			if strings.HasSuffix(name, ".md") {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		found[strings.TrimPrefix(filepath.ToSlash(name), "../")] = string(data)
	}
	if len(found) < 10 {
		t.Fatalf("found %d pages only", len(found))
	}
	return found
}

var fence = regexp.MustCompile("(?ms)^ *```.*?^ *```$")

// The example file is valid and fits the systemd unit.
func TestQuickStartConfiguration(t *testing.T) {
	const name = "../docs/example/linkd.hcl"
	c, err := config.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	// The service's user can't make a directory in /var/lib: systemd does.
	unit, err := os.ReadFile("../docs/deploy/package/holdline.service")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(unit), "\nStateDirectory="+strings.TrimPrefix(c.Node.DataDir, "/var/lib/")+"\n") {
		t.Errorf("the systemd unit doesn't make %s", c.Node.DataDir)
	}
	if len(c.Cluster.Peers) != 3 || len(c.Listeners) != 1 || len(c.Switches) != 1 || len(c.Switches[0].Links) != 2 {
		t.Errorf("read %+v", c)
	}
}

// The containers share a file, and each is told who it is.
func TestContainersConfiguration(t *testing.T) {
	for _, id := range []string{"n1", "n2", "n3"} {
		t.Setenv("HOLDLINE_NODE", id)
		if c, err := config.Check("../docs/deploy/container/linkd.hcl"); err != nil || c.Node.RaftAdvertise != id+":7400" {
			t.Errorf("%s: %+v: %v", id, c, err)
		}
	}
}

var codeSpan = regexp.MustCompile("`[^`\n]*`")

var link = regexp.MustCompile(`\]\(([^)\s]+)\)`)

// linksOf returns the targets of a page's links within the repository.
func linksOf(text string) (targets []string) {
	for _, m := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(fence.ReplaceAllString(text, ""), ""), -1) {
		if !strings.Contains(m[1], "://") {
			targets = append(targets, m[1])
		}
	}
	return targets
}

// resolve returns the file to which a link on page leads, by its path from the root, and the heading.
func resolve(page, target string) (file, anchor string) {
	target, anchor, _ = strings.Cut(target, "#")
	if target == "" {
		return page, anchor
	}
	return filepath.ToSlash(filepath.Join(filepath.Dir(page), target)), anchor
}

// Links between pages lead somewhere, down to the heading.
func TestLinksLeadSomewhere(t *testing.T) {
	all := pages(t)
	checked := 0
	for page, text := range all {
		for _, target := range linksOf(text) {
			checked++
			file, anchor := resolve(page, target)
			if _, err := os.Stat(filepath.Join("..", file)); err != nil {
				t.Errorf("%s: %s: there is no %s", page, target, file)
			} else if anchor != "" && !slices.Contains(anchors(all[file]), anchor) {
				t.Errorf("%s: %s: there is no such heading", page, target)
			}
		}
	}
	if checked < 30 {
		t.Errorf("checked %d links only", checked)
	}
}

// A fact that a user needs is in the manual. Only contributors' pages link to design pages, which are
// the pages beside the code.
func TestUserPagesLinkToNoDesignPage(t *testing.T) {
	for page, text := range pages(t) {
		forContributors := page == "docs/architecture.md" || strings.HasPrefix(page, "docs/contributing/")
		if forContributors || page != "README.md" && !strings.HasPrefix(page, "docs/") {
			continue
		}
		for _, target := range linksOf(text) {
			file, _ := resolve(page, target)
			if top, _, nested := strings.Cut(file, "/"); nested && top != "docs" && strings.HasSuffix(file, ".md") {
				t.Errorf("%s links to the design page %s", page, file)
			}
		}
	}
}

// The index leads to every page of the manual.
func TestIndexIsComplete(t *testing.T) {
	all := pages(t)
	for page := range all {
		index, target := "docs/README.md", strings.TrimPrefix(page, "docs/")
		if strings.HasPrefix(page, "docs/contributing/") {
			index, target = "CONTRIBUTING.md", page
		}
		if strings.HasPrefix(page, "docs/") && page != index && !strings.Contains(all[index], "]("+target+")") {
			t.Errorf("%s has no link to %s", index, page)
		}
	}
}

var pagePath = regexp.MustCompile(`\bdocs/[a-z/-]+\.md\b`)

// Pages that code, messages, scripts and packages name exist.
func TestNamedPagesExist(t *testing.T) {
	all := pages(t)
	checked := 0
	kinds := []string{".go", ".proto", ".js", ".html", ".hcl", ".sh", ".yml", ".yaml", ".service"}
	for _, root := range []string{"cmd", "ctl", "docs", "fsm", "linkd", "transport", "Makefile"} {
		err := filepath.WalkDir("../"+root, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !slices.Contains(kinds, filepath.Ext(name)) && d.Name() != "Makefile" {
				return err
			}
			data, err := os.ReadFile(name)
			for _, page := range pagePath.FindAllString(string(data), -1) {
				checked++
				if _, ok := all[page]; !ok {
					t.Errorf("%s names %s, which does not exist", name, page)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if checked < 20 {
		t.Errorf("checked only %d paths", checked)
	}
}

// anchors are the names that GitHub gives a page's headings.
func anchors(text string) []string {
	var out []string
	for line := range strings.SplitSeq(fence.ReplaceAllString(text, ""), "\n") {
		title, ok := strings.CutPrefix(strings.TrimLeft(line, "#"), " ")
		if !ok || !strings.HasPrefix(line, "#") {
			continue
		}
		out = append(out, strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-' || r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z':
				return r
			}
			return -1
		}, strings.ToLower(title)))
	}
	return out
}

// Log lines that the operators' page tells people to look for are in the code.
func TestLogLinesAreReal(t *testing.T) {
	literals := sourceTexts(t)
	checked := 0
	for _, table := range tables(pages(t)["docs/reference/log-messages.md"], "log line") {
		for _, row := range table {
			text := strings.Split(row[0], "`")[1] // a number may follow
			if row[1] == "raft" {                 // Raft's own
				continue
			}
			checked++
			if !literals[text] {
				t.Errorf("no code logs %q", text)
			}
		}
	}
	if checked < 20 {
		t.Errorf("checked %d log lines only", checked)
	}
}

var upper = regexp.MustCompile("([a-z])([A-Z])")

var metric = regexp.MustCompile("`holdline_([a-z_]+)")

// The page lists each metric of ours, and no other.
func TestMetricsAreReal(t *testing.T) {
	listed := make(map[string]bool)
	for _, table := range tables(pages(t)["docs/reference/metrics.md"], "metric") {
		for _, row := range table {
			for _, m := range metric.FindAllStringSubmatch(row[0], -1) {
				listed[m[1]] = true
			}
		}
	}
	name := regexp.MustCompile(`(?:counter|vec|desc|verdictDesc|Name:)[ (]*"([a-z_]+)"`)
	real := map[string]bool{"cisco_client_": true} // one row says that they are those of csta_client_
	for file, prefix := range map[string]string{
		"apps/appserver/server.go":     "app_",
		"apps/report/metrics.go":       "queue_",
		"apps/webhook/webhooks.go":     "webhook_",
		"clients/ivr/server.go":        "ivr_",
		"clients/metrics.go":           "csta_client_",
		"clients/overload.go":          "",
		"clients/registrar/metrics.go": "sip_",
		"cluster/failover/trace.go":    "failover_",
		"cluster/store/store.go":       "store_",
		"daemon/verdict.go":            "",
		"links/gauges.go":              "link_",
		"links/metrics.go":             "link_",
		"operator/gauges.go":           "",
	} {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range name.FindAllStringSubmatch(string(data), -1) {
			real[prefix+m[1]] = true
		}
	}
	if len(real) < 15 {
		t.Fatalf("found %d metrics only", len(real))
	}
	for m := range real {
		if !listed[m] {
			t.Errorf("docs/reference/metrics.md doesn't list holdline_%s", m)
		}
	}
	series, err := os.ReadFile("daemon/healthz/raft.go")
	if err != nil {
		t.Fatal(err)
	}
	shown := make(map[string]bool)
	for _, m := range regexp.MustCompile(`"(raft_[a-z_]+)"`).FindAllStringSubmatch(string(series), -1) {
		shown[m[1]] = true
	}
	for _, m := range regexp.MustCompile(`\braft_[a-zA-Z_]+`).FindAllString(pages(t)["docs/reference/metrics.md"], -1) {
		if !shown[strings.TrimSuffix(m, "_bucket")] {
			t.Errorf("docs/reference/metrics.md speaks of %s, which there isn't", m)
		}
	}
	stats := make(map[string]bool) // not each of them is worth a line
	for prefix, s := range map[string]reflect.Type{
		"raftnet_": reflect.TypeFor[raftnet.Stats](), "proposer_": reflect.TypeFor[proposer.Stats](), "crash_": reflect.TypeFor[crash.Stats](),
		"state_": reflect.TypeFor[node.StateStats](), "log_": reflect.TypeFor[logbook.Stats](),
	} {
		for field := range s.Fields() {
			if field.Tag.Get("help") == "" {
				t.Errorf("%s.%s has no tag help: it isn't shown in the metrics", s, field.Name)
			}
			name := prefix + strings.ToLower(upper.ReplaceAllString(field.Name, "${1}_${2}"))
			if field.Type.Kind() == reflect.Uint64 {
				name += "_total"
			}
			stats[name] = true
		}
	}
	for m := range listed {
		if !real[m] && !stats[m] {
			t.Errorf("docs/reference/metrics.md lists holdline_%s, which there isn't", m)
		}
	}
}

// The page says of each kind of finding what to do, and of no other.
func TestAlarmsAreReal(t *testing.T) {
	page := pages(t)["docs/guides/monitoring.md"]
	_, section, _ := strings.Cut(page, "\n## Alarms\n")
	section, _, _ = strings.Cut(section, "\n## ")
	table := tables(section, "alarm")[0]
	var kinds []string
	for _, k := range finding.Kinds() {
		kinds = append(kinds, k.Name)
	}
	for _, row := range table {
		for name := range strings.SplitSeq(strings.ReplaceAll(row[0], "`", ""), ", ") {
			if !slices.Contains(kinds, name) {
				t.Errorf("docs/guides/monitoring.md explains %s, which there isn't", name)
			}
		}
	}
	for _, name := range kinds {
		if !strings.Contains(section, "`"+name+"`") {
			t.Errorf("docs/guides/monitoring.md doesn't say what to do about %s", name)
		}
	}
}

// tables are the rows of each table of a page whose first column has the title.
func tables(text, title string) (out [][][]string) {
	var rows [][]string
	in := false
	for line := range strings.SplitSeq(text+"\n\n", "\n") {
		cells := strings.Split(strings.Trim(line, "| "), " | ")
		switch {
		case !strings.HasPrefix(line, "|"):
			if in {
				out = append(out, rows)
			}
			in, rows = false, nil
		case strings.HasPrefix(line, "|--"):
		case !in && strings.EqualFold(cells[0], title):
			in = true
		case in:
			rows = append(rows, cells)
		}
	}
	return out
}

// sourceTexts are the string literals of linkd and transport.
func sourceTexts(t *testing.T) map[string]bool {
	t.Helper()
	out := make(map[string]bool)
	for _, root := range []string{"../linkd", "../transport"} {
		err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go") {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
			if err != nil {
				return err
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
					if s, err := strconv.Unquote(l.Value); err == nil {
						out[s] = true
					}
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return out
}
