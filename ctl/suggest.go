package ctl

import (
	"slices"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/urfave/cli/v2"
)

// nearest returns the name of which typed is a misspelling or the only abbreviation, or "". A
// different word gets no suggestion, because following it could run the wrong command.
func nearest(names []string, typed string) string {
	typed = strings.ToLower(typed)
	var abbreviated []string
	best, limit := "", 1+len(typed)/8
	for _, name := range names {
		if d := typos(typed, name); d <= limit {
			best, limit = name, d-1
		}
		if len(typed) > 1 && strings.HasPrefix(name, typed) {
			abbreviated = append(abbreviated, name)
		}
	}
	if best == "" && len(abbreviated) == 1 {
		return abbreviated[0]
	}
	return best
}

// typos is the edit distance, in which one swap of adjacent letters counts as one edit.
func typos(typed, name string) int {
	for i := 1; i < len(typed) && len(typed) == len(name); i++ {
		if typed != name && typed[:i-1]+typed[i:i+1]+typed[i-1:i]+typed[i+1:] == name {
			return 1
		}
	}
	return levenshtein.Distance(typed, name, nil)
}

func commandNames(commands []*cli.Command) (names []string) {
	for _, c := range commands {
		names = append(names, c.Name)
	}
	return names
}

// flagNames returns the long names of flags.
func flagNames(flags []cli.Flag) (names []string) {
	for _, f := range flags {
		names = append(names, f.Names()[0])
	}
	slices.Sort(names)
	return slices.Compact(names)
}
