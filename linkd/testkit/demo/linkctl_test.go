package demo

import (
	"errors"
	"os"
	"testing"
)

func TestLinkctlCommandSuitsTheInstallation(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("PATH", dir+"/bin")
	for _, name := range []string{"bin", "un packed", "cmd"} {
		if err := errors.Join(os.Mkdir(name, 0o700), os.WriteFile(name+"/linkctl", nil, 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	for linkd, want := range map[string]string{
		"/bin/linkd":       "linkctl",
		"/un packed/linkd": "'" + dir + "/un packed/linkctl'",
		"/go-build/linkd":  "go run ./cmd/linkctl",
	} {
		if got := linkctlCommand(dir + linkd); got != want {
			t.Errorf("%s: got %q, want %q", linkd, got, want)
		}
	}
}
