package setup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// Terminal prints a prompt and reads one line, without echo if it is secret.
type Terminal func(ctx context.Context, prompt string, secret bool) (string, error)

var errCancelled = errors.New("cancelled: no file was written")

// openTerminal returns nil unless in is a terminal.
func openTerminal(in io.Reader, out io.Writer) Terminal {
	f, ok := in.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	fd, lines := int(f.Fd()), bufio.NewReader(f)
	return func(ctx context.Context, prompt string, secret bool) (string, error) {
		state, err := term.GetState(fd)
		if err != nil {
			return "", err
		}
		fmt.Fprint(out, prompt)
		line, err := interruptible(ctx, func() ([]byte, error) {
			if secret {
				return term.ReadPassword(fd)
			}
			return lines.ReadBytes('\n')
		})
		if secret || err != nil {
			_ = term.Restore(fd, state) // an interrupt leaves echo off
			fmt.Fprintln(out)
		}
		if err != nil {
			return "", errCancelled
		}
		return string(line), nil
	}
}

// interruptible abandons a read of standard input when ctx ends. The read lasts until the process exits.
func interruptible(ctx context.Context, read func() ([]byte, error)) ([]byte, error) {
	var data []byte
	done := make(chan error, 1)
	go func() {
		var err error
		data, err = read()
		done <- err
	}()
	select {
	case err := <-done:
		return data, err
	case <-ctx.Done():
		return nil, errCancelled
	}
}

// question is a value that comes from a flag, the terminal or a default, in that order.
type question struct {
	flag, given string
	prompt      string
	fallback    string
	// essential questions are asked even if the flags name the switch.
	essential bool
	accept    func(string) error
}

// ask repeats a question until its answer is accepted.
func (r *run) ask(ctx context.Context, q question) error {
	if q.given != "" || r.sys.Terminal == nil || !r.interview && !q.essential {
		if q.given == "" {
			q.given = q.fallback
		}
		if err := q.accept(q.given); err != nil {
			return fmt.Errorf("--%s: %w", q.flag, err)
		}
		return nil
	}
	if q.fallback != "" {
		q.prompt += " [" + q.fallback + "]"
	}
	for {
		answer, err := r.sys.Terminal(ctx, q.prompt+": ", false)
		if err != nil {
			return err
		}
		if answer = strings.TrimSpace(answer); answer == "" {
			answer = q.fallback
		}
		if err = q.accept(answer); !errors.Is(err, ErrInput) {
			return err
		}
		r.printf("  %v\n", err)
	}
}

// confirm asks for yes or no. It needs a terminal.
func (r *run) confirm(ctx context.Context, prompt, fallback string) (yes bool, err error) {
	err = r.ask(ctx, question{prompt: prompt + " (y/n)", fallback: fallback, essential: true, accept: func(answer string) error {
		switch strings.ToLower(answer) {
		case "y", "yes":
			yes = true
		case "n", "no":
		default:
			return invalid("answer y or n")
		}
		return nil
	}})
	return yes, err
}
