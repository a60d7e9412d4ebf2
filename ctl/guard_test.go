package ctl

import (
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/lib/loopback"
)

// Each of these would do something else than it says, if it were let through.
func TestCommandLinesRefused(t *testing.T) {
	for line, want := range map[string]string{
		"":                                        "a command is missing: members, resync, status,",
		"statsu":                                  "unknown command statsu; did you mean status?",
		"stat":                                    "unknown command stat; did you mean status?",
		"Status":                                  "unknown command Status; did you mean status?",
		"members add n4":                          "unknown command members add; the commands are drain, undrain, remove",
		"members rejoin n4":                       "unknown command members rejoin; the commands are drain, undrain, remove",
		"token delete ada":                        "unknown command token delete; the commands are create, list, renew, revoke",
		"calls --site-name east":                  "unknown flag --site-name (see linkctl calls --help)",
		"watch --kind call,foo":                   `--kind: unknown kind "foo": use one of call, agent,`,
		"zzz":                                     "unknown command zzz; the commands are members, resync,",
		"leader shwo":                             "unknown command leader shwo; did you mean show?",
		"help zzz":                                "unknown command zzz",
		"trace":                                   "trace needs a command: dn, call,",
		"trace --json":                            "trace needs a command",
		"leader transfer n2 --to n3":              "name the new leader once",
		"dn --switch pbx1 delete 2001":            "put --switch after delete",
		"calls --device 2001 list":                "put --device after list",
		"dn add kind=acd":                         "name a DN",
		"dn add 2001 colour=red":                  "write SETTING=VALUE",
		"dn add 7000 acd":                         "write kind=acd",
		"dn add 1001 display_name=Ada Lovelace":   "follows a setting",
		"dn add 1002 - 1005":                      "without spaces",
		"dn add 555-0100":                         "is not a range",
		"dn add 100000-999999":                    "use linkctl dn import",
		"dn add 2001,192.0.2.53":                  "is an IP address",
		"client add --token --dns ::1 crm":        "is an IP address",
		"client set crm":                          "specify a setting",
		"client set crm --clear tokens":           "use any of addresses,",
		"client set crm --dns 1 --clear dns":      "mutually exclusive",
		"status now":                              "takes no argument",
		"calls histroy":                           "unknown command calls histroy; did you mean history?",
		"trace 2001":                              "unknown command trace 2001; the commands are dn, call, client, link (see linkctl trace --help)",
		"trace dn":                                "trace dn needs NUMBER",
		"log level --for 10m":                     "--for needs a level",
		"calls 1 2":                               "takes only [ID], but also got 2",
		"dn delete --switch pbx1 2002 2001 -x":    "unknown flag --x",
		"dn delete 2002 --switch":                 "flag needs an argument",
		"dn delete -- --dry-run":                  "would be taken as an argument",
		"dn delete":                               "dn delete needs DN...",
		"dn show":                                 "dn show needs DN",
		"dn import":                               "dn import needs FILE.csv",
		"dn import a.csv b.csv":                   "also got b.csv",
		"calls --jsn":                             "unknown flag --jsn; did you mean --json?",
		"--jsn calls":                             "unknown flag --jsn",
		"calls --limit":                           "flag needs an argument",
		"calls --limit many":                      "invalid value",
		"calls --limit -1":                        "--limit -1: use 0 or a positive integer",
		"calls -7":                                "unknown flag --7",
		"calls x":                                 `"x" is not a valid call ID`,
		"calls 0":                                 `"0" is not a valid call ID`,
		"--timeout soon status":                   "invalid value",
		"--timeout -1s status":                    "use a positive duration",
		"status --timeout 0s":                     "use a positive duration",
		"--endpoints ftp://x status":              "--endpoints: endpoint",
		"--endpoints , status":                    "--endpoints: endpoint",
		"--cert a.pem status":                     "needs both",
		"--cacert none.pem status":                "none.pem",
		"status --watch 0s":                       "--watch 0s: use a positive duration",
		"watch --after 1.1 --from-start":          "mutually exclusive",
		"dn import --delimiter ab x.csv":          "use one character",
		"dn import --delimiter ;; x.csv":          "use one character",
		"dn export --json":                        "dn export writes CSV",
		"completion":                              "completion needs bash|zsh|fish",
		"completion ksh":                          `unsupported shell "ksh"`,
		"completion bash zsh":                     "also got zsh",
		"status --generate-bash-completion":       "unknown flag",
		"monitors --session three":                "invalid value",
		"leader transfer --to n2 --to":            "flag needs an argument",
		"--no-such-thing-anywhere-zzz --json dn":  "unknown flag",
		"dn show 2001 sip:2001@example.com --foo": "unknown flag --foo",
	} {
		f := newFake()
		r := run(t, []string{serve(t, f)}, strings.Fields(line)...)
		if r.code != exitUsage || !strings.Contains(r.err, want) {
			t.Errorf("linkctl %s: exit status %d, want 2; stderr %q, want %q in it", line, r.code, r.err, want)
		}
		if r.out != "" {
			t.Errorf("linkctl %s: standard output is for answers, got %q", line, r.out)
		}
		if len(f.asked) > 0 {
			t.Errorf("linkctl %s: the node was asked: %v", line, f.asked)
		}
	}
}

func TestFlagsMayFollowArguments(t *testing.T) {
	for line, same := range map[string]string{
		"calls 4711 --json":                           "calls --json 4711",
		"dn delete 2002 --dry-run 2003 --switch pbx1": "dn delete --dry-run --switch pbx1 2002 2003",
		"dn show 2001 --help":                         "dn show --help",
	} {
		got := run(t, []string{serve(t, newFake())}, strings.Fields(line)...)
		want := run(t, []string{serve(t, newFake())}, strings.Fields(same)...)
		if got.out != want.out || got.code != exitOK {
			t.Errorf("linkctl %s: status %d, %s%s\nwant %s", line, got.code, got.err, got.out, want.out)
		}
	}
}

func TestEquivalentCommandLines(t *testing.T) {
	lines := map[string]string{
		"help":                  "--help",
		"help dn":               "dn --help",
		"dn help delete 2002":   "dn delete --help",
		"version":               "--version",
		"leader":                "leader show",
		"leader transfer n1":    "leader transfer --to n1",
		"dn --limit 1":          "dn list --limit 1",
		"alarms list --history": "alarms --history",
	}
	for noun := range strings.FieldsSeq("alarms audit calls client dn intents links members monitors sessions sites switch token") {
		lines[noun] = noun + " list"
		lines[noun+" --json"] = noun + " --json list"
	}
	for line, same := range lines {
		got := run(t, []string{serve(t, newFake())}, strings.Fields(line)...)
		want := run(t, []string{serve(t, newFake())}, strings.Fields(same)...)
		if got != want || got.code != exitOK || got.out == "" {
			t.Errorf("linkctl %s: %v\nlinkctl %s: %v", line, got, same, want)
		}
	}
}

func TestArity(t *testing.T) {
	for usage, want := range map[string]arity{
		"":          {0, 0},
		"ID":        {1, 1},
		"[ID]":      {0, 1},
		"DN...":     {1, unbounded},
		"[DN...]":   {0, unbounded},
		"FROM [TO]": {1, 2},
		"bash|zsh":  {1, 1},
	} {
		if got := arityOf(usage); got != want {
			t.Errorf("arityOf(%q) = %v, want %v", usage, got, want)
		}
	}
}

// leaves are all commands that do something, with their full names.
func leaves(app *cli.App) map[string]*cli.Command {
	found := map[string]*cli.Command{}
	var walk func(string, []*cli.Command)
	walk = func(path string, commands []*cli.Command) {
		for _, c := range commands {
			name := strings.TrimSpace(path + " " + c.Name)
			if len(c.Subcommands) == 0 || c.Description != "" { // some groups answer by themselves too
				found[name] = c
			}
			walk(name, c.Subcommands)
		}
	}
	walk("", app.Commands)
	return found
}

func TestEveryCommandIsExplained(t *testing.T) {
	app := newApp(Std{strings.NewReader(""), io.Discard, io.Discard})
	for name, c := range leaves(app) {
		if c.Usage == "" || !strings.Contains(c.Description, "Examples:\n") || !strings.Contains(c.Description, "linkctl "+name) {
			t.Errorf("%s: its help needs a usage line and an example of itself", name)
		}
		help := run(t, []string{loopback.Address(t)}, append(strings.Fields(name), "--help")...)
		help.want(t, exitOK, "")
		for _, want := range []string{"Examples:", "--endpoints", "--json", "Global options:"} {
			if !strings.Contains(help.out, want) {
				t.Errorf("linkctl %s --help: %q is missing in\n%s", name, want, help.out)
			}
		}
	}
	help := run(t, []string{loopback.Address(t)}, "--help")
	help.want(t, exitOK, "")
	for line := range strings.SplitSeq(exitTable, "\n") {
		if !strings.Contains(help.out, strings.TrimSpace(line)) {
			t.Errorf("linkctl --help doesn't say %q", line)
		}
	}
}

func TestVersionFlag(t *testing.T) {
	r := run(t, []string{loopback.Address(t)}, "--version")
	r.want(t, exitOK, "")
	if !strings.HasPrefix(r.out, "linkctl version ") {
		t.Errorf("%q", r.out)
	}
}
