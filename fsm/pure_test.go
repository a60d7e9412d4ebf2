package fsm_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
)

// pure lists what the state machine may import. Nothing in it reads a clock, a
// random source, the environment or a file.
var pure = []string{
	"bufio", "bytes", "cmp", "encoding/binary", "errors", "fmt", "hash", "hash/fnv", "io", "iter", "maps", "slices", "sort", "strconv", "strings",
	"sync", // Machine's mutex; goroutines and channels are looked for below
	"unicode/utf8",
	module + "/fsmpb",
	"google.golang.org/protobuf/encoding/protowire", "google.golang.org/protobuf/proto",
}

// descriptors also ranges over a message in a random order, so only the package that reads schemas may import it.
const descriptors = "google.golang.org/protobuf/reflect/protoreflect"

const module = "github.com/holdline/holdline/fsm"

// layers lists the packages under internal, lowest first, each with the names of the layers that it may import.
var layers = []struct{ dir, imports string }{
	{"state", ""},
	{"canonical", ""},
	{"calls/callmodel", "state"},
	{"calls/streams", "state callmodel"},
	{"calls/identity", ""},
	{"calls/tracks", "state callmodel streams identity"},
	{"clients/signon", "state callmodel"},
	{"clients/requests", "state callmodel streams"},
	{"clients/sessions", "state callmodel streams signon requests"},
	{"links", "state callmodel streams requests sessions"},
	{"links/gaps", "state callmodel links"},
	{"journal", "state canonical callmodel gaps"},
	{"sites", "state callmodel journal streams signon requests sessions links"},
	{"admin", "state callmodel streams signon requests sessions sites"},
	{"machine", "state callmodel journal streams tracks signon requests sessions links gaps sites admin"},
}

// parse returns the files of a package, without its tests.
func parse(t *testing.T, files *token.FileSet, dir string) (all []*ast.File) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no code in %s: %v", dir, err)
	}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			f, err := parser.ParseFile(files, name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, f)
		}
	}
	return all
}

// checkPackage fails if a package is impure or imports another layer than those given.
func checkPackage(t *testing.T, dir string, lower []string) {
	t.Helper()
	files := token.NewFileSet()
	for _, f := range parse(t, files, dir) {
		for _, i := range f.Imports {
			path, _ := strconv.Unquote(i.Path.Value)
			if path == descriptors && filepath.Base(dir) == "canonical" {
				continue
			}
			layer, internal := strings.CutPrefix(path, module+"/internal/")
			if !slices.Contains(pure, path) && !(internal && slices.Contains(lower, filepath.Base(layer))) {
				t.Errorf("%s imports %s", files.Position(i.Pos()), path)
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			if what := impure(n); what != "" {
				t.Errorf("%s: %s", files.Position(n.Pos()), what)
			}
			return true
		})
	}
}

func TestLayersArePureAndImportDownwards(t *testing.T) {
	var lower []string
	for _, l := range layers {
		imports := strings.Fields(l.imports)
		for _, i := range imports {
			if !slices.Contains(lower, i) {
				t.Errorf("layer %s may import %s, which is not below it", l.dir, i)
			}
		}
		checkPackage(t, filepath.Join("internal", l.dir), imports)
		lower = append(lower, filepath.Base(l.dir))
	}
	checkPackage(t, ".", lower)

	tools := []string{"fsmtest", "replay"} // no part of the state machine
	err := filepath.WalkDir("internal", func(path string, d fs.DirEntry, err error) error {
		if dir := filepath.Base(filepath.Dir(path)); strings.HasSuffix(path, ".go") && !slices.Contains(tools, dir) && !slices.Contains(lower, dir) {
			t.Errorf("%s is in no layer: add its package to layers", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A State must offer no way to the tables behind it, which other packages could then change.
func TestStateExposesNothingInternal(t *testing.T) {
	typ := reflect.TypeFor[*fsm.State]()
	for f := range typ.Elem().Fields() {
		if f.IsExported() {
			t.Errorf("State has the exported field %s", f.Name)
		}
	}
	for m := range typ.Methods() {
		if m.Type.NumOut() == 0 {
			t.Errorf("State.%s returns nothing, so it is no reader", m.Name)
		}
		for out := range m.Type.Outs() {
			if out.Kind() == reflect.Pointer {
				out = out.Elem()
			}
			if strings.Contains(out.PkgPath(), "/internal/") {
				t.Errorf("State.%s returns a %s", m.Name, out)
			}
		}
	}
	var methods []string
	for m := range reflect.TypeFor[*fsm.Feed]().Methods() {
		methods = append(methods, m.Name)
	}
	if want := []string{"After", "At", "Behind", "Floor", "Last", "Len", "Scan", "Total"}; !slices.Equal(methods, want) {
		t.Errorf("Feed has the methods %v, want only the readers %v", methods, want)
	}
}

func impure(n ast.Node) string {
	switch x := n.(type) {
	case *ast.GoStmt:
		return "a goroutine"
	case *ast.ChanType, *ast.SelectStmt, *ast.SendStmt:
		return "a channel"
	case *ast.BasicLit:
		if x.Kind == token.FLOAT || x.Kind == token.IMAG {
			return "a floating-point number"
		}
	case *ast.Ident:
		if x.Name == "float64" || x.Name == "float32" || x.Name == "complex128" {
			return "a floating-point type"
		}
		if x.Name == "panic" {
			return "a panic"
		}
	}
	return ""
}

func TestImpureIsFound(t *testing.T) {
	f, err := parser.ParseFile(token.NewFileSet(), "x.go", "package x\nfunc f(c chan int) { go f(nil); _ = 1.5; panic(float64(1)) }", 0)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	ast.Inspect(f, func(n ast.Node) bool {
		if what := impure(n); what != "" {
			got = append(got, what)
		}
		return true
	})
	if want := []string{"a channel", "a goroutine", "a floating-point number", "a panic", "a floating-point type"}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}
