package main

import (
	"flag"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/ctl"
)

var update = flag.Bool("update", false, "regenerate the CLI reference")

const (
	referencePage = "../../docs/reference/cli.md"
	referenceHead = `# Command line

<!-- Generated from --help by make docs. Do not edit. -->

The help texts of [linkd](#linkd) and [linkctl](#linkctl). Every linkctl command also takes linkctl's global options. For the simulator, run ` + "`switchsim --help`.\n"
)

var (
	commandList = regexp.MustCompile(`(?m)^COMMANDS:\n((?: .*\n)+)`)
	// The version differs between builds, and the rest would repeat under every command.
	omitted = regexp.MustCompile(`(?m)^VERSION:\n.*\n|^ +--help, -h .*\n|^ +Global options:\n\s*\n(?: +--.*\n)+| \[command options\]| \(default: false\)`)
	summary = regexp.MustCompile(`^NAME:\n.*? - (.*)\n`)
	titles  = regexp.MustCompile(`(?m)^(?:USAGE|DESCRIPTION|OPTIONS):\n|^   `)
	blanks  = regexp.MustCompile(`\n\s*\n`)
)

// reference writes the help of a command and of all its subcommands.
func reference(page *strings.Builder, help func(io.Writer, []string), command ...string) {
	var out strings.Builder
	help(&out, slices.Concat(command, []string{"--help"}))
	name := strings.Join(command, " ")
	text := summary.ReplaceAllString(omitted.ReplaceAllString(out.String(), ""), "$1\n")
	if len(command) > 1 { // its subcommands follow
		text = commandList.ReplaceAllString(text, "")
	}
	text = strings.Replace(text, "USAGE:\n   "+name+"\n", "", 1) // without arguments, that is the heading
	text = strings.TrimSpace(blanks.ReplaceAllString(titles.ReplaceAllString(text, ""), "\n\n"))
	level := strings.Repeat("#", min(len(command)+1, 3))
	page.WriteString("\n" + level + " " + name + "\n\n```text\n" + text + "\n```\n")
	if list := commandList.FindStringSubmatch(out.String()); list != nil {
		for line := range strings.Lines(list[1]) {
			if strings.HasSuffix(line, ":\n") { // the heading of a group
				continue
			}
			reference(page, help, slices.Concat(command, strings.Fields(line)[:1])...)
		}
	}
}

func TestCLIReference(t *testing.T) {
	var page strings.Builder
	page.WriteString(referenceHead)
	reference(&page, func(w io.Writer, args []string) {
		linkd := app()
		linkd.Writer = w
		if err := linkd.Run(args); err != nil {
			t.Fatalf("%v: %v", args, err)
		}
	}, "linkd")
	reference(&page, func(w io.Writer, args []string) {
		if code := ctl.Run(t.Context(), ctl.Std{In: strings.NewReader(""), Out: w, Err: w}, args); code != 0 {
			t.Fatalf("%v: exit status %d", args, code)
		}
	}, "linkctl")
	if *update {
		if err := os.WriteFile(referencePage, []byte(page.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if old, err := os.ReadFile(referencePage); err != nil || string(old) != page.String() {
		t.Errorf("%s is missing or out of date: run make docs", referencePage)
	}
}
