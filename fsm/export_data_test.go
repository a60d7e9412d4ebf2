package fsm_test

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// exportData returns what the compiler shows the importers of a package: its exported names, every
// type that they reach, and the bodies of the functions that can be inlined.
func exportData(t *testing.T, pkg string) []byte {
	t.Helper()
	path, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", pkg).Output()
	if err != nil {
		t.Fatalf("compile %s: %v", pkg, err)
	}
	archive, err := os.ReadFile(strings.TrimSpace(string(path)))
	if err != nil {
		t.Fatal(err)
	}
	data, _, _ := bytes.Cut(archive, []byte("_go_.o")) // the archive's second member is the code
	return data
}

// Each package that can reach the generic tables compiles them again, which doubles the first build.
func TestImportersCannotReachTheTables(t *testing.T) {
	table := []byte("eachEncoded") // a method of the core of state.Table
	if !bytes.Contains(exportData(t, "./internal/state"), table) {
		t.Fatalf("package state does not export %s: update this test", table)
	}
	if bytes.Contains(exportData(t, "."), table) {
		t.Error("importers of fsm can reach the state's tables. No field, method or signature may name state.Data or machine.Machine, " +
			"and an exported function that calls dataOf or machineOf needs //go:noinline; go build -gcflags=-m lists those that lack it")
	}
}
