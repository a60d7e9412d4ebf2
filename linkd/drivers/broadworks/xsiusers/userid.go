package xsiusers

import (
	"slices"
	"strings"
)

const prefix = "xsi:"

// Alias returns the alias that stores a user ID.
func Alias(id string) string { return prefix + id }

// Join returns the aliases to store for a DN. id may be empty.
func Join(aliases []string, id string) []string {
	if id == "" {
		return aliases
	}
	return append(slices.Clone(aliases), Alias(id))
}

// Split reverses Join.
func Split(stored []string) (aliases []string, id string) {
	last := len(stored) - 1
	if last < 0 {
		return stored, ""
	}
	id, ok := strings.CutPrefix(stored[last], prefix)
	if !ok || id == "" {
		return stored, ""
	}
	if last == 0 {
		return nil, id
	}
	return stored[:last:last], id
}

// Resembles reports whether an alias has the form user@domain and is not a URI.
func Resembles(alias string) bool {
	user, domain, _ := strings.Cut(alias, "@")
	return user != "" && domain != "" && !strings.Contains(alias, ":") && !strings.Contains(domain, "@")
}
