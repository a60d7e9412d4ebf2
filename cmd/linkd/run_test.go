package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyTheDemosNodesAcceptFaults(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "linkd.hcl")
	run := func(command, flag string) error {
		linkd := app()
		linkd.Writer, linkd.ErrWriter = io.Discard, io.Discard
		return linkd.Run([]string{"linkd", command, "--config", missing, flag})
	}
	for _, flag := range []string{"--skip-resync", "--cut-off=cut", "--dead-hosts=dead"} {
		if err := run("run", flag); !errors.Is(err, errUsage) {
			t.Errorf("linkd run %s: got %v, want a usage error", flag, err)
		}
		if err := run("dev-node", flag); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("linkd dev-node %s: got %v, want it to read the file", flag, err)
		}
	}
	for _, command := range []string{"run", "dev-node"} {
		if err := run(command, "--spoil-state"); !errors.Is(err, errUsage) {
			t.Errorf("linkd %s --spoil-state: got %v, want a usage error", command, err)
		}
	}
}
