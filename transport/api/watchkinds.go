package api

import (
	"fmt"
	"slices"
	"strings"
)

// WatchKinds returns the kinds of record by which Watch can filter.
func WatchKinds() []string {
	return []string{"call", "agent", "feature", "private", "status", "link", "reply", "monitor", "session", "route", "unsynced"}
}

// CheckWatchKinds rejects a filter with a kind that no event has.
func CheckWatchKinds(kinds []string) error {
	for _, kind := range kinds {
		if !slices.Contains(WatchKinds(), kind) && kind != "cursor-too-old" { // that notice passes every filter
			return fmt.Errorf("unknown kind %q: use one of %s", kind, strings.Join(WatchKinds(), ", "))
		}
	}
	return nil
}
