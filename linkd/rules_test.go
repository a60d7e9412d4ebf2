package linkd_test

import (
	"bytes"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// These tests enforce the layout that docs/architecture.md describes, for the whole repository.

const module = "github.com/holdline/holdline"

// linkdOrder lists the folders of linkd. A package may import packages of its own folder and of later ones.
var linkdOrder = []string{"testkit", "setup", "daemon", "operator", "config", "apps", "clients", "links", "drivers", "cluster", "internal"}

// mayImport lists the packages of this module that those under a folder may import. The longest
// matching folder applies. "x/..." stands for x and all packages below it.
var mayImport = map[string][]string{
	"fsm":           {"fsm/..."}, // fsm/pure_test.go orders its layers.
	"fsm/fsmpb":     {},
	"transport":     {"transport/lib/...", "transport/markup"}, // A protocol may also import its own packages.
	"linkd":         {"fsm", "fsm/fsmpb", "transport/...", "linkd/..."},
	"ctl":           {"ctl/...", "transport/api/...", "transport/appclient", "transport/raftnet/secret", "transport/ami/...", "transport/esl/...", "transport/lib/..."},
	"cmd/internal":  {},
	"docs/example":  {"transport/appclient"},
	"cmd/linkd":     {"linkd/cluster/node/levelhold", "linkd/config", "linkd/daemon/...", "linkd/setup/...", "linkd/testkit/demo", "linkd/testkit/drill", "transport/api", "transport/lib/cmdline", "cmd/internal/..."},
	"cmd/linkctl":   {"ctl", "cmd/internal/..."},
	"cmd/switchsim": {"transport/switchsim/...", "transport/csta/cstaber", "transport/api/release"},
}

// topLevel is what the repository's root holds, beside dot files.
var topLevel = []string{
	"cmd", "fsm", "transport", "linkd", "ctl", "docs",
	"go.mod", "go.sum", "Makefile", "README.md", "CHANGELOG.md", "LICENSE", "CONTRIBUTING.md",
}

// madeHere are folders of the root that building and measuring leave behind.
var madeHere = []string{"bin", "dist", "bench-out"}

const (
	fileLines = 600 // of a file that somebody wrote
	mainLines = 150 // of one under cmd
)

// maxSubfolders keeps the listing of each folder short enough to read at a glance.
const maxSubfolders = 12

func TestImportsGoOneWay(t *testing.T) {
	for _, p := range packages(t) {
		allowed, ok := allowance(p.path)
		if !ok {
			t.Errorf("%s: no rule says what it may import: add one to mayImport", p.path)
			continue
		}
		for _, f := range p.code {
			for _, i := range f.imports {
				if !isOurs(i) || isOwn(p.path, i) || matches(allowed, i) {
					continue
				}
				t.Errorf("%s imports %s; packages under %s may import %q", f.name, i, p.path, allowed)
			}
		}
	}
}

func TestLinkdFoldersImportOnlyLaterOnes(t *testing.T) {
	rank := func(p string) int {
		return slices.IndexFunc(linkdOrder, func(folder string) bool { return under(p, "linkd/"+folder) })
	}
	for _, p := range packages(t) {
		if !strings.HasPrefix(p.path, "linkd/") {
			continue
		}
		if rank(p.path) < 0 {
			t.Errorf("%s is in none of the folders %q", p.path, linkdOrder)
		}
		for _, f := range p.code {
			for _, i := range f.imports {
				if under(i, "linkd") && rank(i) < rank(p.path) {
					t.Errorf("%s imports %s, whose folder comes earlier in %q", f.name, i, linkdOrder)
				}
			}
		}
	}
}

// An import counts for the two sibling folders in which the paths of both packages part.
func TestSiblingFoldersFormNoCycle(t *testing.T) {
	imports := make(map[string][]string)
	for _, p := range packages(t) {
		for _, f := range p.code {
			for _, i := range f.imports {
				if from, to, ok := siblings(p.path, i); ok && isOurs(i) && !slices.Contains(imports[from], to) {
					imports[from] = append(imports[from], to)
				}
			}
		}
	}
	var follow func(trail []string)
	finished := make(map[string]bool)
	follow = func(trail []string) {
		last := trail[len(trail)-1]
		for _, next := range imports[last] {
			if at := slices.Index(trail, next); at >= 0 {
				t.Errorf("these folders import each other: %q", trail[at:])
			} else if !finished[next] {
				follow(append(trail, next))
			}
		}
		finished[last] = true
	}
	for folder := range imports {
		follow([]string{folder})
	}
}

func TestFoldersHaveFewSubfolders(t *testing.T) {
	subfolders := make(map[string][]string)
	for _, p := range packages(t) {
		for dir := p.path; dir != "."; dir = path.Dir(dir) {
			if parent := path.Dir(dir); !slices.Contains(subfolders[parent], dir) {
				subfolders[parent] = append(subfolders[parent], dir)
			}
		}
	}
	for parent, below := range subfolders {
		if len(below) > maxSubfolders {
			t.Errorf("%s has %d subfolders, want at most %d: group them", parent, len(below), maxSubfolders)
		}
	}
}

// Tests may use more, but never turn an arrow round.
func TestTestsImportNothingAbove(t *testing.T) {
	for _, p := range packages(t) {
		for _, f := range p.tests {
			for _, i := range f.imports {
				above := strings.HasPrefix(i, "cmd/") || matches([]string{"linkd/...", "ctl/..."}, i)
				if (under(p.path, "fsm") || under(p.path, "transport")) && (above || (isOurs(i) && top(i) != top(p.path))) {
					t.Errorf("%s imports %s", f.name, i)
				}
			}
		}
	}
}

func TestEveryPackageSaysWhatItIsFor(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.code) == 0 || p.generated() {
			continue
		}
		if p.name == "main" {
			if !p.documented() {
				t.Errorf("%s: say above the package clause what the command is", p.path)
			}
			continue
		}
		i := slices.IndexFunc(p.code, func(f file) bool { return path.Base(f.name) == "doc.go" })
		if i < 0 {
			t.Errorf("%s has no doc.go", p.path)
			continue
		}
		doc := p.code[i].doc
		if !strings.HasPrefix(doc, "Package "+p.name+" ") {
			t.Errorf("%s/doc.go doesn't begin with \"Package %s\"", p.path, p.name)
		}
	}
}

func TestEveryPackageHasTests(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.code) > 0 && len(p.tests) == 0 && !p.schema() && p.name != "main" {
			t.Errorf("%s has no tests", p.path)
		}
	}
}

func TestFilesStaySmall(t *testing.T) {
	for _, p := range packages(t) {
		for _, f := range slices.Concat(p.code, p.tests) {
			limit := fileLines
			if under(p.path, "cmd") {
				limit = mainLines
			}
			if f.lines > limit && !f.generated {
				t.Errorf("%s has %d lines, at most %d: does it still tell one story?", f.name, f.lines, limit)
			}
		}
	}
}

func TestTopLevelIsFixed(t *testing.T) {
	entries, err := os.ReadDir("..")
	if err != nil {
		t.Fatal(err)
	}
	var seen []string
	for _, e := range entries {
		name := e.Name()
		if strings.HasPrefix(name, ".") || slices.Contains(madeHere, name) {
			continue
		}
		seen = append(seen, name)
		if !slices.Contains(topLevel, name) {
			t.Errorf("%s: the top level is fixed: %q", name, topLevel)
		}
	}
	for _, name := range topLevel {
		if !slices.Contains(seen, name) {
			t.Errorf("%s is missing", name)
		}
	}
}

// pkg is one folder with Go files.
type pkg struct {
	path, name  string // path from the root
	code, tests []file
}

type file struct {
	name      string // path from the root
	pkg, doc  string
	imports   []string // ours: path from the root
	lines     int
	generated bool
}

func (p pkg) generated() bool {
	return !slices.ContainsFunc(p.code, func(f file) bool { return !f.generated })
}

// schema: nothing but generated code, and perhaps a doc.go.
func (p pkg) schema() bool {
	return !slices.ContainsFunc(p.code, func(f file) bool { return !f.generated && path.Base(f.name) != "doc.go" })
}

func (p pkg) documented() bool {
	return slices.ContainsFunc(p.code, func(f file) bool { return f.doc != "" })
}

// packages reads the tree.
func packages(t *testing.T) []pkg {
	t.Helper()
	found := make(map[string]*pkg)
	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			base := d.Name()
			if base == "testdata" || (strings.HasPrefix(base, ".") && base != "..") || (name != ".." && isModule(name)) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") {
			return nil
		}
		f, err := read(name)
		if err != nil {
			return err
		}
		dir := path.Dir(f.name)
		p := found[dir]
		if p == nil {
			p = &pkg{path: dir}
			found[dir] = p
		}
		if strings.HasSuffix(name, "_test.go") {
			p.tests = append(p.tests, f)
		} else {
			p.name = f.pkg
			p.code = append(p.code, f)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	var out []pkg
	for _, p := range found {
		out = append(out, *p)
	}
	slices.SortFunc(out, func(a, b pkg) int { return strings.Compare(a.path, b.path) })
	if len(out) < 20 {
		t.Fatalf("found %d packages only", len(out))
	}
	return out
}

// isModule: a module of its own, with rules of its own.
func isModule(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil
}

func read(name string) (file, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return file{}, err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), name, data, parser.ImportsOnly|parser.ParseComments)
	if err != nil {
		return file{}, err
	}
	f := file{
		name: strings.TrimPrefix(filepath.ToSlash(name), "../"), pkg: parsed.Name.Name, doc: parsed.Doc.Text(),
		lines: bytes.Count(data, []byte("\n")), generated: ast.IsGenerated(parsed),
	}
	for _, i := range parsed.Imports {
		p, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			return file{}, err
		}
		if ours, ok := strings.CutPrefix(p, module+"/"); ok {
			p = ours
		} else if p == module || build.IsLocalImport(p) {
			p = "cmd/" + p // of which there is none
		}
		f.imports = append(f.imports, p)
	}
	return f, nil
}

// isOurs: one of our packages, by its path from the root.
func isOurs(p string) bool {
	return slices.Contains([]string{"cmd", "fsm", "transport", "linkd", "ctl"}, top(p))
}

func top(p string) string { t, _, _ := strings.Cut(p, "/"); return t }

func under(p, dir string) bool { return p == dir || strings.HasPrefix(p, dir+"/") }

// siblings returns the two folders in which the paths of two packages part. It reports false if one
// package lies below the other.
func siblings(p, q string) (aboveP, aboveQ string, ok bool) {
	ps, qs := strings.Split(p, "/"), strings.Split(q, "/")
	for n := range min(len(ps), len(qs)) {
		if ps[n] != qs[n] {
			return path.Join(ps[:n+1]...), path.Join(qs[:n+1]...), true
		}
	}
	return "", "", false
}

// isOwn reports whether two packages belong to the same protocol under transport.
func isOwn(p, i string) bool {
	if !under(p, "transport") || !under(i, "transport") {
		return false
	}
	protocol := func(p string) string { return strings.SplitN(p, "/", 3)[1] }
	return protocol(p) == protocol(i)
}

// allowance is the longest rule that p is under.
func allowance(p string) (allowed []string, ok bool) {
	for ; p != "."; p = path.Dir(p) {
		if allowed, ok = mayImport[p]; ok {
			return allowed, true
		}
	}
	return nil, false
}

func matches(allowed []string, p string) bool {
	return slices.ContainsFunc(allowed, func(a string) bool {
		dir, below := strings.CutSuffix(a, "/...")
		return p == dir || below && under(p, dir)
	})
}
