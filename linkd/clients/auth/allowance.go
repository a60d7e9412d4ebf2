package auth

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// Shrinks reports whether a change may take a right, a DN or a switch from a client.
func Shrinks(from, to *fsm.Client) bool {
	return narrows(rightsOf(from), rightsOf(to)) || narrows(from.Dns, to.Dns) || narrows(from.Switches, to.Switches)
}

func rightsOf(c *fsm.Client) []string {
	if len(c.May) == 0 {
		return []string{"monitor", "control", "route"}
	}
	return c.May
}

// narrows reports whether a new list may lack something of the old one. An empty list has everything.
func narrows(from, to []string) bool {
	if len(to) == 0 {
		return false
	}
	if len(from) == 0 {
		from = []string{"*"}
	}
	return slices.ContainsFunc(from, func(entry string) bool { return !Includes(to, entry) })
}

// Includes reports whether a name, number, range or prefix lies within one entry of a list.
func Includes(list []string, entry string) bool {
	return slices.ContainsFunc(list, func(outer string) bool {
		if prefix, ok := strings.CutSuffix(entry, "*"); ok {
			return strings.HasSuffix(outer, "*") && setting.HasNumber(outer, prefix)
		}
		if first, last, ok := strings.Cut(entry, "-"); ok && entry != outer {
			return setting.HasNumber(outer, first) && setting.HasNumber(outer, last)
		}
		return setting.HasNumber(outer, entry)
	})
}
