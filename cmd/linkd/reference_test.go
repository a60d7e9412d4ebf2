package main

import (
	"flag"
	"fmt"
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

The help texts of [linkd](#linkd) and [linkctl](#linkctl). For the simulator, run ` + "`switchsim --help`.\n"
	linkdNote   = "A command's `--help` may have further examples."
	linkctlNote = "Every command takes the global options. A noun that lists its objects, such as `members`, also does so with `list`. " +
		"A flag with `...` may be repeated. " + linkdNote
)

var (
	commandList = regexp.MustCompile(`(?m)^COMMANDS:\n((?: .*\n)+)`)
	// The version differs between builds, and the rest would repeat under every command.
	omitted = regexp.MustCompile(`(?m)^(?:VERSION|CATEGORY):\n.*\n|^ +--help, -h .*\n|^ +Global options:\n\s*\n(?: +--.*\n)+| \[command options\]| \(default: false\)`)
	summary = regexp.MustCompile(`^NAME:\n.*? - (.*)\n`)
	titles  = regexp.MustCompile(`(?m)^(?:USAGE|DESCRIPTION|OPTIONS):\n|^   `)
	blanks  = regexp.MustCompile(`\n\s*\n`)
)

// A reference is one program's part of the page, and becomes its man page.
type reference struct {
	page *strings.Builder
	help func(io.Writer, []string)
	// note follows the program's own help.
	note string
	// firstUse maps each long paragraph to the command under which it stands.
	firstUse map[string]string
}

// write adds the help of a command and of all its subcommands.
func (r reference) write(command ...string) {
	var out strings.Builder
	r.help(&out, slices.Concat(command, []string{"--help"}))
	name := strings.Join(command, " ")
	text := summary.ReplaceAllString(omitted.ReplaceAllString(out.String(), ""), "$1\n")
	if len(command) > 1 { // its subcommands follow
		text = commandList.ReplaceAllString(text, "")
	}
	text = strings.Replace(text, "USAGE:\n   "+name+"\n", "", 1) // without arguments, that is the heading
	text = strings.TrimSpace(blanks.ReplaceAllString(titles.ReplaceAllString(text, ""), "\n\n"))
	list := commandList.FindStringSubmatch(out.String())
	switch {
	case len(command) == 1:
		fmt.Fprintf(r.page, "\n## %s\n\n```text\n%s\n```\n\n%s\n", name, text, r.note)
	case strings.HasPrefix(text, "the same as "+strings.TrimSuffix(name, " list")+"\n"): // the note covers it
	case list != nil && !strings.Contains(text, "\n"): // the program's list of commands has this summary
	default:
		fmt.Fprintf(r.page, "\n### %s\n\n```text\n%s\n```\n", name, r.withoutRepeats(name, text))
	}
	if list == nil {
		return
	}
	for line := range strings.Lines(list[1]) {
		if strings.HasSuffix(line, ":\n") { // the heading of a group
			continue
		}
		r.write(slices.Concat(command, strings.Fields(line)[:1])...)
	}
}

func TestCLIReference(t *testing.T) {
	var page strings.Builder
	page.WriteString(referenceHead)
	linkdHelp := func(w io.Writer, args []string) {
		linkd := app()
		linkd.Writer = w
		if err := linkd.Run(args); err != nil {
			t.Fatalf("%v: %v", args, err)
		}
	}
	linkctlHelp := func(w io.Writer, args []string) {
		if code := ctl.Run(t.Context(), ctl.Std{In: strings.NewReader(""), Out: w, Err: w}, args); code != 0 {
			t.Fatalf("%v: exit status %d", args, code)
		}
	}
	reference{page: &page, help: linkdHelp, note: linkdNote, firstUse: map[string]string{}}.write("linkd")
	reference{page: &page, help: linkctlHelp, note: linkctlNote, firstUse: map[string]string{}}.write("linkctl")
	if *update {
		if err := os.WriteFile(referencePage, []byte(page.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if old, err := os.ReadFile(referencePage); err != nil || string(old) != page.String() {
		t.Errorf("%s is missing or out of date: run make docs", referencePage)
	}
}
