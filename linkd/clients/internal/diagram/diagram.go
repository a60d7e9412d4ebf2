package diagram

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Arrows is a set of transitions, each written as "From --> To".
type Arrows map[string]bool

// Add notes a transition, unless it stays in its phase.
func (a Arrows) Add(from, to string) {
	if from != to {
		a[from+" --> "+to] = true
	}
}

// Check fails a test unless a Markdown file's diagram with the comment "%% name" has exactly these arrows.
func (a Arrows) Check(t testing.TB, file, name string) {
	t.Helper()
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	drawn, taken := parse(string(page), name), slices.Sorted(maps.Keys(a))
	if !slices.Equal(drawn, taken) {
		t.Errorf("the diagram of %s in %s differs from the code:\ndrawn %q\ntaken %q", name, file, drawn, taken)
	}
}

// parse returns the sorted arrows of one diagram.
func parse(page, name string) []string {
	_, rest, _ := strings.Cut(page, "%% "+name+"\n")
	body, _, _ := strings.Cut(rest, "```")
	arrows := regexp.MustCompile(`\w+ --> \w+`).FindAllString(body, -1)
	slices.Sort(arrows)
	return arrows
}
