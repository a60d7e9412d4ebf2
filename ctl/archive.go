package ctl

import (
	"context"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/archive"
	"github.com/holdline/holdline/ctl/internal/english"
)

func archiveCommand() *cli.Command {
	return &cli.Command{
		Name:  "archive",
		Usage: "copy calls, queue visits, agent changes and gaps to PostgreSQL",
		Description: "Runs until it is stopped, and outlasts failures of the nodes and the database. It creates and migrates the\n" +
			"schema holdline. Several may run at once. It needs a token from linkctl client add --token --may archive NAME.\n\n" +
			examples("linkctl archive --urls http://10.0.0.1:8480,http://10.0.0.2:8480 --database postgres://holdline@db/calls"),
		Flags: []cli.Flag{
			&cli.StringSliceFlag{Name: "urls", EnvVars: []string{"LINKCTL_URLS"}, Usage: "`URLS` of the nodes' app_listeners"},
			&cli.StringFlag{Name: "database", EnvVars: []string{"LINKCTL_DATABASE"}, Usage: "PostgreSQL `URL` or connection string; variables such as PGPASSWORD complete it"},
			&cli.UintFlag{Name: "backlog", EnvVars: []string{"LINKCTL_BACKLOG"}, Value: 250_000, Usage: "unread `CALLS` that the cluster keeps of each switch, 1000 to 1000000"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "once", Usage: "exit when the archive is up to date, or at the first failure"},
		},
		Action: doWith(givenAccess, runArchive), // a saved operator's token must not go to the URLs
	}
}

func runArchive(ctx context.Context, c *cmd) error {
	o := archive.Options{
		URLs: c.StringSlice("urls"), Token: c.apiConfig.Token.String(), TLS: c.apiConfig.TLS, Timeout: c.apiConfig.Timeout,
		Database: c.String("database"), Backlog: c.Uint("backlog"), Logger: hclog.New(&hclog.LoggerOptions{Output: c.std.Err, JSONFormat: c.out.json}),
	}
	switch {
	case len(o.URLs) == 0 || o.Database == "":
		return usagef("archive needs --urls and --database: see linkctl archive --help")
	case c.apiConfig.Token.Secret == nil:
		return usagef("archive needs a token in LINKCTL_TOKEN or --token-file: create one with linkctl client add --token --may archive NAME")
	case o.Backlog < 1000 || o.Backlog > 1_000_000:
		return usagef("--backlog must be 1000 to 1000000")
	}
	a, err := archive.New(o)
	if err != nil {
		return usageError{err.Error()}
	}
	defer a.Close()
	if !c.Bool("once") {
		return a.Follow(ctx)
	}
	if err := a.CatchUp(ctx); err != nil {
		return err
	}
	return c.out.show(reply{object{{"calls", a.Calls}}, func(s *screen) { s.linef("%s archived", english.Plural(a.Calls, "new call")) }})
}
