package cmdline

import (
	"cmp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestFlagsMoveBeforeArguments(t *testing.T) {
	flags := []cli.Flag{&cli.BoolFlag{Name: "json"}, &cli.StringFlag{Name: "switch", Aliases: []string{"s"}}}
	show := &cli.Command{Name: "show", ArgsUsage: "DN...", Flags: flags}
	app := &cli.App{Flags: flags, Commands: []*cli.Command{{Name: "dn", Flags: flags, Subcommands: []*cli.Command{show}}}}
	const unchanged = ""
	for line, want := range map[string]string{
		"dn show 1 --json 2":                 "dn show --json 1 2",
		"-s dn dn show 1 -s a 2 --switch=b":  "-s dn dn show -s a --switch=b 1 2",
		"dn show - --switch --json":          "dn show --switch --json -",
		"dn show 1 --switch -- --json":       "dn show --switch -- --json 1",
		"dn show 1 --json -- -s":             "dn show --json 1 -s",
		"dn show 1 --switch":                 "dn show --switch",
		"dn show 1 --help":                   "dn show --help",
		"dn show 1 --unknown":                "dn show --unknown 1",
		"dn --json show -s show switch json": unchanged,
		"dn show -- 1 --json":                unchanged,
		"dn shwo 1 --json":                   unchanged,
		"dn show --switch":                   unchanged,
	} {
		got := FlagsFirst(app, strings.Fields("linkctl "+line))
		if want := cmp.Or(want, line); strings.Join(got[1:], " ") != want {
			t.Errorf("%s: got %q, want %s", line, got[1:], want)
		}
	}
}
