package cmdline

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// FlagsFirst moves the flags that follow a command's arguments before them, where urfave/cli expects them.
// args[0] is the program's name. Nothing after "--" is a flag.
func FlagsFirst(app *cli.App, args []string) []string {
	command := &cli.Command{Flags: app.Flags, Subcommands: app.Commands}
	for i := 1; i < len(args) && args[i] != "--"; i++ {
		switch word := args[i]; {
		case takesValue(command, word):
			i++
		case isFlag(word):
		case command.Command(word) != nil:
			command = command.Command(word)
		case command.ArgsUsage == "": // the word is the first mistake, and is to be reported
			return args
		default:
			return slices.Concat(args[:i], reorder(command, args[i:]))
		}
	}
	return args
}

// HelpAsFlag turns the word help, in the place of a command, into the flag: "help dn set" and "dn help set"
// become "dn set --help". Other flags and arguments after it are dropped, so that the command never runs.
func HelpAsFlag(app *cli.App, args []string) []string {
	command := &cli.Command{Flags: app.Flags, Subcommands: app.Commands}
	for i := 1; i < len(args) && args[i] != "--"; i++ {
		switch word := args[i]; {
		case takesValue(command, word):
			i++
		case isFlag(word):
		case command.Command(word) != nil:
			command = command.Command(word)
		case word == "help" && len(command.Subcommands) > 0:
			return slices.Concat(args[:i], topic(command, args[i+1:]), []string{"--help"})
		default:
			return args
		}
	}
	return args
}

// topic returns the leading words that name subcommands. It includes an unknown one, which is to be reported.
func topic(command *cli.Command, words []string) []string {
	for i, word := range words {
		if command == nil || len(command.Subcommands) == 0 || isFlag(word) {
			return words[:i]
		}
		command = command.Command(word)
	}
	return words
}

// reorder sorts the words from a command's first argument on.
func reorder(command *cli.Command, words []string) []string {
	var flags, arguments []string
	for i := 0; i < len(words); i++ {
		switch word := words[i]; {
		case word == "--":
			return slices.Concat(flags, arguments, words[i+1:])
		case !isFlag(word):
			arguments = append(arguments, word)
		case slices.Contains(cli.HelpFlag.Names(), strings.TrimLeft(word, "-")):
			return []string{word} // an argument would be taken for a help topic
		case !takesValue(command, word):
			flags = append(flags, word)
		case i+1 == len(words):
			return append(flags, word) // an argument would be taken for its missing value
		default:
			flags = append(flags, word, words[i+1])
			i++
		}
	}
	return append(flags, arguments...)
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' }

// takesValue reports whether a word is a flag whose value is the next word.
func takesValue(command *cli.Command, word string) bool {
	return isFlag(word) && slices.ContainsFunc(command.Flags, func(f cli.Flag) bool {
		_, isSwitch := f.(*cli.BoolFlag)
		return !isSwitch && slices.Contains(f.Names(), strings.TrimLeft(word, "-"))
	})
}
