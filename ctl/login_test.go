package ctl

import (
	"os"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/loopback"
)

func newHome(t *testing.T) (savedFile string) {
	dir := t.TempDir()
	for _, variable := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(variable, dir)
	}
	path, err := accessFile()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOnlyAWorkingLoginIsSaved(t *testing.T) {
	path, f := newHome(t), newFake()
	node := serve(t, f)
	run(t, nil, "login", "--endpoints", node).want(t, exitOK, "")
	run(t, nil, "login", "--endpoints", loopback.Address(t)).want(t, exitUnreachable, "nothing was saved")
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the saved file: %v, %v", info, err)
	}
	run(t, nil, "links").want(t, exitOK, "")
	if f.times("Links") != 1 {
		t.Error("the saved endpoint was not used")
	}

	if err := os.WriteFile(path, []byte(`{"endpoint": "x"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, nil, "links").want(t, exitUsage, "linkctl logout")
	run(t, []string{node}, "links").want(t, exitOK, "")
	for range 2 {
		run(t, nil, "logout").want(t, exitOK, "")
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("logout has left the file")
	}
}

func TestSavedTokenGoesOnlyToTheSavedEndpoints(t *testing.T) {
	newHome(t)
	saved := access{Endpoints: "n1.example", Token: api.NewToken(nil).String()}
	if _, err := saved.save(); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]access{"linkctl": saved, "linkctl --endpoints other.example": {Endpoints: "other.example"}} {
		var got access
		app := &cli.App{Flags: globalFlags(true), Action: func(c *cli.Context) (err error) {
			got, err = givenOrSavedAccess(c)
			return err
		}}
		if err := app.Run(strings.Fields(line)); err != nil || got != want {
			t.Errorf("%s uses %v, want %v: %v", line, got, want, err)
		}
	}
	run(t, nil, "archive", "--urls", "http://"+loopback.Address(t), "--database", "host="+t.TempDir()).want(t, exitUsage, "needs a token")
}
