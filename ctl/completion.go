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
		Description: "The script completes commands and flags, and requests the names of nodes, switches, links, sites,\n" +
			"clients, tokens and DNs from the cluster.\n\nExamples:\n" +
			"  linkctl completion bash > /etc/bash_completion.d/linkctl\n" +
			"  source <(linkctl completion zsh)\n" +
			"  linkctl completion fish > ~/.config/fish/completions/linkctl.fish",
		Subcommands: []*cli.Command{namesCommand()},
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

// accessFlags are passed from the typed line to the request for names.
var accessFlags = []string{"--endpoints", "--token-file", "--cacert", "--cert", "--key"}

// namesRequest follows the program and its access flags. Its timeout leaves a node time to give up on another.
const namesRequest = "--json=false --timeout 3s completion names"

// completionScript knows the whole command tree. It runs linkctl only to list names, and evaluates nothing
// that was typed.
func completionScript(app *cli.App) string {
	t := treeOf(app)
	var words, kinds []string
	for _, p := range t.paths {
		words = append(words, fmt.Sprintf("    %q) words=%q ;;", p, t.words[p]))
	}
	for _, kind := range nameKinds() {
		kinds = append(kinds, fmt.Sprintf("    %s) kind=%s ;;", quoted(nameUses[kind], "|"), kind))
	}
	return `_linkctl() {
  local cur=${COMP_WORDS[COMP_CWORD]} at="" flag="" kind="" words="" word i
  local -a access=()
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    # bash splits words at : and =
    while [[ ${COMP_WORDS[i+1]-} == :* ]]; do word+=${COMP_WORDS[i+1]}${COMP_WORDS[i+2]-}; ((i += 2)); done
    if [[ $word == "=" ]]; then continue; fi
    if [[ $word == --*=* ]]; then flag=${word%%"="*} word=${word#*"="}; fi
    case $flag in ` + strings.Join(accessFlags, "|") + `) access+=("$flag" "${word/#\~/$HOME}") ;; esac
    if [[ -n $flag ]]; then flag=""; continue; fi
    case $word in ` + strings.Join(t.valued, "|") + `) flag=$word; continue ;; esac
    case "$at $word" in ` + quoted(t.paths[1:], "|") + `) at="$at $word" ;; esac
  done
  case ${flag:-$at} in
` + strings.Join(words, "\n") + `
  esac
  case ${flag:-$at} in
` + strings.Join(kinds, "\n") + `
  esac
  if [[ -n $kind && $cur != -* ]]; then
    words=$("${COMP_WORDS[0]}" "${access[@]}" ` + namesRequest + ` "$kind" 2>/dev/null)
  fi
  COMPREPLY=($(compgen -W "$words" -- "$cur")) # none: the shell offers files
}
complete -o default -F _linkctl linkctl
`
}

// fishScript does the same for fish.
func fishScript(app *cli.App) string {
	t := treeOf(app)
	var words, kinds []string
	for _, p := range t.paths {
		words = append(words, fmt.Sprintf("    case %q\n      string split -- ' ' %q", p, t.words[p]))
	}
	for _, kind := range nameKinds() {
		kinds = append(kinds, fmt.Sprintf("  contains -- $at %s; and set kind %s", quoted(nameUses[kind], " "), kind))
	}
	return `function __linkctl
  set -l typed (commandline -opc)
  set -l at ""
  set -l flag ""
  set -l kind ""
  set -l access
  for word in (string split --max 1 -- = $typed)[2..]
    if test -n "$flag"
      contains -- $flag ` + strings.Join(accessFlags, " ") + `; and set -a access $flag $word
      set flag ""
    else if contains -- $word ` + strings.Join(t.valued, " ") + `
      set flag $word
    else if contains -- "$at $word" ` + quoted(t.paths[1:], " ") + `
      set at "$at $word"
    end
  end
  test -n "$flag"; and set at $flag
` + strings.Join(kinds, "\n") + `
  if test -n "$kind"; and not string match -q -- '-*' (commandline -ct)
    type -q $typed[1]; and $typed[1] $access ` + namesRequest + ` $kind 2>/dev/null
    return
  end
  switch "$at"
` + strings.Join(words, "\n") + `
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
