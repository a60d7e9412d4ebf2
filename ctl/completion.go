package ctl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

func completionCommand() *cli.Command {
	return &cli.Command{
		Name:      "completion",
		Usage:     "print a shell completion script",
		ArgsUsage: "bash|zsh|fish",
		Description: "Examples:\n" +
			"  linkctl completion bash > /etc/bash_completion.d/linkctl\n" +
			"  source <(linkctl completion zsh)\n" +
			"  linkctl completion fish > ~/.config/fish/completions/linkctl.fish",
		Action: func(c *cli.Context) error {
			var err error
			switch shell := c.Args().First(); shell {
			case "bash":
				_, err = fmt.Fprint(c.App.Writer, completionScript(c.App))
			case "zsh":
				_, err = fmt.Fprint(c.App.Writer, "#compdef linkctl\nautoload -U +X bashcompinit && bashcompinit\n"+completionScript(c.App))
			case "fish":
				_, err = fmt.Fprint(c.App.Writer, fishScript(c.App))
			default:
				err = usagef("unsupported shell %q: use bash, zsh or fish", shell)
			}
			return err
		},
	}
}

// completionScript knows the whole command tree, so that completing runs nothing
// and evaluates nothing that was typed.
func completionScript(app *cli.App) string {
	t := treeOf(app)
	var cases []string
	for _, p := range t.paths {
		cases = append(cases, fmt.Sprintf("    %q) words=%q ;;", p, t.words[p]))
	}
	return `_linkctl() {
  local cur=${COMP_WORDS[COMP_CWORD]} path="" words="" word skip="" i
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ -n $skip ]]; then skip=""; continue; fi
    case $word in ` + strings.Join(t.valued, "|") + `) skip=1; continue ;; esac
    case "$path $word" in ` + quoted(t.paths[1:], "|") + `) path="$path $word" ;; esac
  done
  COMPREPLY=()
  if [[ -n $skip ]]; then return; fi # a flag's value: files
  case $path in
` + strings.Join(cases, "\n") + `
  esac
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -o default -F _linkctl linkctl
`
}

// fishScript does the same for fish.
func fishScript(app *cli.App) string {
	t := treeOf(app)
	var cases []string
	for _, p := range t.paths {
		cases = append(cases, fmt.Sprintf("    case %q\n      string split ' ' %q", p, t.words[p]))
	}
	return `function __linkctl
  set -l path ""
  set -l skip no
  for word in (commandline -opc)[2..]
    if test $skip = yes
      set skip no
    else if contains -- $word ` + strings.Join(t.valued, " ") + `
      set skip yes
    else if contains -- "$path $word" ` + quoted(t.paths[1:], " ") + `
      set path "$path $word"
    end
  end
  if test $skip = yes # a flag's value: files
    return
  end
  switch $path
` + strings.Join(cases, "\n") + `
  end
end
complete -c linkctl -a '(__linkctl)'
`
}

type completionTree struct {
	valued []string          // flags that take a value
	paths  []string          // command paths, the program's own first: ""
	words  map[string]string // what may follow each
}

func treeOf(app *cli.App) *completionTree {
	t := &completionTree{words: make(map[string]string)}
	t.add("", app.Commands, app.Flags)
	return t
}

func (t *completionTree) add(path string, commands []*cli.Command, flags []cli.Flag) {
	var words []string
	for _, c := range commands {
		words = append(words, c.Name)
	}
	for _, f := range flags {
		name := "--" + f.Names()[0]
		words = append(words, name)
		if v, ok := f.(cli.DocGenerationFlag); ok && v.TakesValue() && !slices.Contains(t.valued, name) {
			t.valued = append(t.valued, name)
		}
	}
	t.paths, t.words[path] = append(t.paths, path), strings.Join(words, " ")
	for _, c := range commands {
		t.add(path+" "+c.Name, c.Subcommands, c.Flags)
	}
}

func quoted(words []string, between string) string {
	var out []string
	for _, w := range words {
		out = append(out, fmt.Sprintf("%q", w))
	}
	return strings.Join(out, between)
}
