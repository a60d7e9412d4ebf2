package short

import (
	"maps"
	"slices"
	"testing"
)

// Or returns brief under -short, and else full.
func Or[T any](brief, full T) T {
	if testing.Short() {
		return brief
	}
	return full
}

// First returns some variants, or under -short the first of them.
func First[T any](variants []T) []T { return Or(variants[:min(1, len(variants))], variants) }

// FirstNamed returns some variants, or under -short the one whose name sorts first.
func FirstNamed[T any](variants map[string]T) map[string]T {
	kept := make(map[string]T)
	for _, name := range First(slices.Sorted(maps.Keys(variants))) {
		kept[name] = variants[name]
	}
	return kept
}

// Skip leaves a test that has no cheap variant to make test-long.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("make test-long runs it")
	}
}
