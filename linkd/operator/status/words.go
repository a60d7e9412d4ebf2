package status

import (
	"fmt"
	"slices"
	"strings"
)

// enumerate joins names as in "n1, n2 and n3".
func enumerate(names []string) string {
	if last := len(names) - 1; last > 1 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, " and ")
}

// EnumerateFew is enumerate for a list that may be long.
func EnumerateFew(names []string) string {
	const most = 5
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprint(len(names)-most, " more"))
	}
	return enumerate(names)
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// distinct sorts names, and removes the duplicates.
func distinct(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
