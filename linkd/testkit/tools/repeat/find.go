package main

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
)

// virtualTests lists the tests of a directory that start virtual time, themselves or through the
// package's functions.
func virtualTests(dir string) (tests []string, err error) {
	p, err := build.ImportDir(dir, 0)
	if err != nil {
		return nil, err
	}
	users := make(map[string][]string) // by the name that they use
	for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
				for _, used := range namesIn(f.Body) {
					users[used] = append(users[used], nameOf(f))
				}
			}
		}
	}
	virtual := []string{"synctest.Test", "testbed.Run"}
	for i := 0; i < len(virtual); i++ {
		for _, user := range users[virtual[i]] {
			if !slices.Contains(virtual, user) {
				virtual = append(virtual, user)
			}
		}
	}
	tests = slices.DeleteFunc(virtual, func(name string) bool { return !strings.HasPrefix(name, "Test") || name == "TestMain" })
	slices.Sort(tests)
	return tests, nil
}

// nameOf is "f" for a function and ".m" for a method.
func nameOf(f *ast.FuncDecl) string {
	if f.Recv != nil {
		return "." + f.Name.Name
	}
	return f.Name.Name
}

// namesIn lists what a body may refer to: "f" for an identifier, and both "x.m" and ".m" for a selector.
func namesIn(body ast.Node) (names []string) {
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			names = append(names, n.Name)
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+n.Sel.Name)
			}
			names = append(append(names, "."+n.Sel.Name), namesIn(n.X)...)
			return false
		}
		return true
	})
	return names
}
