package tally

import (
	"os"
	"slices"
	"strings"
)

// Variables returns the environment variables that choose a simulated run, as assignments for a shell.
func Variables() (words []string) {
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if name != "SIM_REPORT" && (strings.HasPrefix(name, "SIM_") || strings.HasPrefix(name, "BUBBLE_")) {
			words = append(words, name+"='"+strings.ReplaceAll(value, "'", `'\''`)+"'")
		}
	}
	slices.Sort(words)
	return words
}
