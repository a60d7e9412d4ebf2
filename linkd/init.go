package linkd

import (
	"context"
	"io"
	"os"

	"github.com/holdline/holdline/linkd/internal/setup"
)

// InitOptions are the flags of linkd init.
type InitOptions = setup.Options

// ErrInitInput marks an error of Init as a mistake in its options or answers.
var ErrInitInput = setup.ErrInput

// Init writes the secret and each node's configuration, and prints the next commands. If in is a
// terminal, it asks for what the options leave open.
func Init(ctx context.Context, o InitOptions, in io.Reader, out io.Writer) error {
	return setup.Run(ctx, o, setup.NewSystem(in, out))
}

// EditOptions are the flags of linkd edit.
type EditOptions = setup.Changes

// Edit changes a node's files, has the node reload them, and prints the next commands. A mistake in the
// options is an ErrInitInput. A password may come from standard input.
func Edit(ctx context.Context, o EditOptions, out io.Writer) error {
	return setup.Edit(ctx, o, setup.NewSystem(os.Stdin, out))
}

// RequestReload has the node that runs with a file read it again, and prints the result. An empty name
// stands for the service's file.
func RequestReload(ctx context.Context, file string, out io.Writer) error {
	return setup.Reload(ctx, file, setup.NewSystem(nil, out))
}
