package ctl

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func loginCommand() *cli.Command {
	return &cli.Command{
		Name:  "login",
		Usage: "save the endpoints and the token for later commands",
		Description: "Tests and saves --endpoints, the token of --token-file or LINKCTL_TOKEN, and the paths of --cacert,\n" +
			"--cert and --key. Later commands of this user use them, unless --endpoints or LINKCTL_ENDPOINTS is set.\n\n" +
			examples("linkctl login --endpoints 10.1.0.1,10.2.0.1,10.3.0.1 --token-file ada.token"),
		Action: doWith(givenAccess, login),
	}
}

func logoutCommand() *cli.Command {
	return &cli.Command{
		Name:        "logout",
		Usage:       "delete the saved endpoints and token",
		Description: "The token stays valid until it expires or is revoked.\n\n" + examples("linkctl logout"),
		Action:      doWith(noAccess, logout),
	}
}

// noAccess is for commands that send no request.
func noAccess(*cli.Context) (access, error) { return access{}, nil }

func login(ctx context.Context, c *cmd) error {
	if c.access.Endpoints == "" {
		return usagef("login needs --endpoints%s", see(c.Context))
	}
	if _, err := c.api.Status(ctx, &apipb.StatusRequest{Local: true}); err != nil {
		return fmt.Errorf("nothing was saved: %w", err)
	}
	path, err := c.access.save()
	if err != nil {
		return fmt.Errorf("save the login: %w", err)
	}
	return c.out.show(reply{object{{"file", path}}, func(s *screen) { s.linef("the login is saved in %s", path) }})
}

func logout(_ context.Context, c *cmd) error {
	path, err := accessFile()
	if err == nil {
		err = os.Remove(path)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete the saved login: %w", err)
	}
	return c.out.show(reply{object{{"file", path}}, func(s *screen) { s.linef("logged out") }})
}
