package diagram

import (
	"slices"
	"testing"
)

func TestParseReadsOnlyTheNamedDiagram(t *testing.T) {
	const page = "%% one\n[*] --> B\nB --> A: label\nA --> B\n```\n%% two\nC --> D\n```"
	for name, want := range map[string][]string{"one": {"A --> B", "B --> A"}, "two": {"C --> D"}, "three": nil} {
		if got := parse(page, name); !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}
