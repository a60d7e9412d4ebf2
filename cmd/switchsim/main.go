// Command switchsim runs a simulated telephony switch that speaks CSTA, Xsi or AMI.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/release"
	"github.com/holdline/holdline/transport/switchsim"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := app().RunContext(ctx, os.Args); err != nil {
		fmt.Fprintln(os.Stderr, "switchsim:", err)
		stop()
		os.Exit(1)
	}
}

func app() *cli.App {
	var opt switchsim.Options
	return &cli.App{
		Name:            "switchsim",
		Usage:           "simulate a telephony switch: CSTA (XML or BER) or AMI over TCP, or Xsi over HTTP",
		Version:         release.Version,
		Description:     description,
		HideHelpCommand: true,
		Flags:           flags(&opt),
		Action:          func(c *cli.Context) error { return run(c, opt) },
	}
}
