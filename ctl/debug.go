package ctl

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func debugCommand() *cli.Command {
	return &cli.Command{
		Name:      "debug",
		Usage:     "write a support bundle",
		ArgsUsage: "[FILE.tar.gz]",
		Description: "Collects each node's status, links, sessions, monitors, pending requests, last failover, audit log,\n" +
			"metrics, settings, recent log lines, and goroutine and heap profiles, plus the recent message trace\n" +
			"and call history. Secrets are omitted, and external numbers are masked unless --numbers is given.\n" +
			"The bundle's README lists the nodes that did not respond.\n\n" +
			examples("linkctl debug", "linkctl debug /tmp/holdline.tar.gz"),
		Flags: []cli.Flag{
			numbersFlag(),
			&cli.DurationFlag{Name: "last", Value: 5 * time.Minute, Usage: "how far back the message trace goes"},
		},
		Action: do(debug),
	}
}

// mostInBundle are messages and calls of the past.
const mostInBundle = 20_000

func debug(ctx context.Context, c *cmd) (err error) {
	now := time.Now()
	b := &bundle{name: "holdline-" + stamp(now), at: now}
	file := or(c.Args().First(), b.name+".tar.gz")
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return usagef("create the support bundle: %v: choose another file name", err)
	}
	defer func() {
		if err != nil {
			_ = os.Remove(file)
		}
	}()
	defer f.Close()
	zip := gzip.NewWriter(f)
	b.tar = tar.NewWriter(zip)
	numbers := c.Bool("numbers")
	if err := c.api.Debug(ctx, &apipb.DebugRequest{Numbers: numbers}, b.take); err != nil {
		return err
	}
	b.add("said.txt", func(s *screen) error {
		q := &apipb.TraceRequest{LastMs: c.Duration("last").Milliseconds(), Most: mostInBundle, Numbers: numbers, Standby: true}
		return c.api.Trace(ctx, q, func(r *apipb.TraceResponse) error {
			for _, m := range r.Messages {
				showMessage(s, m)
			}
			return nil
		})
	})
	b.add("calls.txt", func(s *screen) error {
		r, err := c.api.CallHistory(ctx, &apipb.CallHistoryRequest{Read: &apipb.Read{}, Most: mostInBundle, Numbers: numbers})
		if err == nil {
			historyOf(r, false).text(s)
		}
		return err
	})
	b.readme(numbers)
	for _, step := range []func() error{func() error { return b.err }, b.tar.Close, zip.Close, f.Close} {
		if err := step(); err != nil {
			return fmt.Errorf("write %s: %w", file, err)
		}
	}
	return c.out.show(reply{object{{"file", file}, {"nodes", list(b.nodes)}, {"missing", list(b.missing)}}, func(s *screen) {
		s.linef("%s: support bundle from %s", file, strings.Join(b.nodes, ", "))
		for _, m := range b.missing {
			s.linef("missing: %s", m)
		}
	}})
}

// bundle is the file while it is written.
type bundle struct {
	name    string
	at      time.Time
	tar     *tar.Writer
	nodes   []string // that answered
	missing []string // what isn't in it, and why
	err     error    // the first one of writing
}

func (b *bundle) take(f *apipb.DebugFile) error {
	if f.Error != "" {
		b.missing = append(b.missing, clean(strings.TrimSpace(f.Node+" "+f.Name))+": "+clean(f.Error))
	}
	if f.Name == "" {
		return nil
	}
	if !slices.Contains(b.nodes, f.Node) {
		b.nodes = append(b.nodes, f.Node)
	}
	b.write(path.Join(path.Base("/"+f.Node), path.Base("/"+f.Name)), f.Content)
	return b.err
}

// add writes a file that shows something, or why it can't be shown.
func (b *bundle) add(name string, show func(*screen) error) {
	s := new(screen)
	if err := show(s); err != nil {
		b.missing = append(b.missing, name+": "+told(err))
	}
	b.write(name, s.buf.Bytes())
}

func (b *bundle) write(name string, content []byte) {
	if b.err != nil {
		return
	}
	b.err = b.tar.WriteHeader(&tar.Header{Name: path.Join(b.name, name), Mode: 0o600, Size: int64(len(content)), ModTime: b.at, Format: tar.FormatPAX})
	if b.err == nil {
		_, b.err = io.Copy(b.tar, bytes.NewReader(content))
	}
}

// readme says what the file has and what it lacks.
func (b *bundle) readme(numbers bool) {
	var text strings.Builder
	fmt.Fprintf(&text, "Holdline support bundle of %s, from nodes %s.\n\n", b.at.UTC().Format(time.RFC3339), strings.Join(b.nodes, ", "))
	if len(b.missing) == 0 {
		text.WriteString("Every node responded.\n")
	} else {
		text.WriteString("Missing:\n")
		for _, m := range b.missing {
			fmt.Fprintf(&text, "  %s\n", m)
		}
		text.WriteString("If other nodes cannot reach a node, query it directly: linkctl debug --endpoints ADDRESS\n")
	}
	text.WriteString("\nsaid.txt   messages on links and client connections, newest last (linkctl trace)\n" +
		"calls.txt  ended calls (linkctl calls history)\n" +
		"Each node's directory holds that node's local state. Read heap.pprof with go tool pprof.\n\n")
	if numbers {
		text.WriteString("Callers' numbers and call data ARE included, because --numbers was given.\n")
	} else {
		text.WriteString("External numbers, digits and call data are masked. The bundle contains no password or secret.\n")
	}
	b.write("README", []byte(text.String()))
}
