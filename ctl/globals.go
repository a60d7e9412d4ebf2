package ctl

import (
	"context"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	globalCategory = "Global options:"
	defaultTimeout = 10 * time.Second
)

// globalFlags are taken before the command and after it. Only those before it
// read the environment, so that a flag anywhere wins over a variable.
func globalFlags(root bool) []cli.Flag {
	category := ""
	env := func(name string) []string { return []string{"LINKCTL_" + name} }
	if !root {
		category = globalCategory
		env = func(string) []string { return nil }
	}
	return []cli.Flag{
		&cli.StringFlag{Name: "endpoints", Category: category, EnvVars: env("ENDPOINTS"), DefaultText: "those of linkctl login, or the local node",
			Usage: "nodes to try in order, `a,b,c`: host:port (default port " + api.DefaultPort + ") or the path of a local socket"},
		&cli.PathFlag{Name: "token-file", Category: category, EnvVars: env("TOKEN_FILE"), Usage: "read the API token from `file` instead of LINKCTL_TOKEN"},
		&cli.BoolFlag{DisableDefaultText: true, Name: "json", Category: category, EnvVars: env("JSON"), Usage: "print JSON (docs/reference/cli-json.md)"},
		&cli.DurationFlag{Name: "timeout", Category: category, EnvVars: env("TIMEOUT"), Value: defaultTimeout,
			Usage: "time limit for one request, across all endpoints"},
		&cli.PathFlag{Name: "cacert", Category: category, EnvVars: env("CACERT"), Usage: "use TLS and verify the nodes against the CA in this PEM `file`"},
		&cli.PathFlag{Name: "cert", Category: category, EnvVars: env("CERT"), Usage: "client certificate, a PEM `file`"},
		&cli.PathFlag{Name: "key", Category: category, EnvVars: env("KEY"), Usage: "client key, a PEM `file`"},
		&cli.BoolFlag{DisableDefaultText: true, Name: "stale", Category: category, EnvVars: env("STALE"), Usage: "read any node's local state; works without a leader"},
		&cli.BoolFlag{DisableDefaultText: true, Name: "no-color", Category: category, EnvVars: env("NO_COLOR"), Usage: "disable colour (also disabled by NO_COLOR, or without a terminal)"},
	}
}

// holder is the context whose command took the flag: the innermost one wins.
func holder(c *cli.Context, flag string) *cli.Context {
	root := c
	for _, at := range c.Lineage() {
		if at.Command == nil {
			continue
		}
		if at.IsSet(flag) {
			return at
		}
		root = at
	}
	return root
}

// cmd is one run of one command.
type cmd struct {
	*cli.Context
	std   Std
	out   *printer
	api   *api.Client
	stale bool

	access    access
	apiConfig api.ClientConfig
}

// do makes a command's action of run.
func do(run func(context.Context, *cmd) error) cli.ActionFunc {
	return doWith(givenOrSavedAccess, run)
}

// doWith is do with another source of the endpoints and credentials.
func doWith(source func(*cli.Context) (access, error), run func(context.Context, *cmd) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		yes := func(flag string) bool { return holder(c, flag).Bool(flag) }

		timeout := holder(c, "timeout").Duration("timeout")
		if timeout <= 0 {
			return usagef("--timeout %s: use a positive duration, such as 10s", timeout)
		}
		a, err := source(c)
		if err != nil {
			return usageError{err.Error()}
		}
		config, err := a.clientConfig()
		if err != nil {
			return usageError{err.Error()}
		}
		config.Timeout = timeout
		config.Dialer, _ = c.App.Metadata[dialerKey].(api.Dialer)
		client, err := api.NewClient(config)
		if err != nil {
			return usagef("--endpoints: %v", err)
		}
		std := Std{In: c.App.Reader, Out: c.App.Writer, Err: c.App.ErrWriter}
		one := &cmd{
			Context: c,
			std:     std,
			out:     &printer{w: std.Out, zone: newZoneNote(std.Out), json: yes("json"), color: isTerminal(std.Out) && !yes("no-color") && os.Getenv("NO_COLOR") == ""},
			api:     client,
			stale:   yes("stale"),

			access:    a,
			apiConfig: config,
		}
		defer func() { one.api.Close() }() // readText may replace it
		return run(c.Context, one)
	}
}

// read says whether the leader has to answer.
func (c *cmd) read() *apipb.Read { return &apipb.Read{Leader: !c.stale} }

// isTerminal tells whether a person looks at w.
func isTerminal(w any) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
