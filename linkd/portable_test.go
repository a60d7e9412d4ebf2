package linkd_test

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// listedPackage is a package as go list describes it.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }

	checked map[string]*types.Package
}

func (p *listedPackage) Import(path string) (*types.Package, error) {
	if vendored, ok := p.ImportMap[path]; ok {
		path = vendored
	}
	return p.checked[path], nil
}

// This takes seconds where make cross, which compiles every dependency, takes minutes.
func TestProgramsTypeCheckForOtherSystems(t *testing.T) {
	if testing.Short() {
		t.Skip("it parses every dependency")
	}
	for system, arch := range map[string]string{"windows": "amd64", "darwin": "arm64"} {
		t.Run(system, func(t *testing.T) {
			list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Module", "../cmd/...")
			list.Env, list.Stderr = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch), t.Output()
			out, err := list.Output()
			if err != nil {
				t.Fatal(err)
			}
			checked := map[string]*types.Package{"unsafe": types.Unsafe}
			for d := json.NewDecoder(bytes.NewReader(out)); d.More(); { // dependencies come first
				p := &listedPackage{checked: checked}
				if err := d.Decode(p); err != nil {
					t.Fatal(err)
				}
				if checked[p.ImportPath] == nil {
					checked[p.ImportPath] = typeCheck(t, p, arch)
				}
			}
			if checked["github.com/holdline/holdline/cmd/linkd"] == nil {
				t.Error("linkd was not checked")
			}
		})
	}
}

// sources holds the positions of all checked files.
var sources = token.NewFileSet()

func typeCheck(t *testing.T, p *listedPackage, arch string) *types.Package {
	t.Helper()
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(sources, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	config := types.Config{Importer: p, Sizes: types.SizesFor("gc", arch), IgnoreFuncBodies: !p.Module.Main}
	checked, err := config.Check(p.ImportPath, sources, files, nil)
	if err != nil {
		t.Fatal(err)
	}
	return checked
}
