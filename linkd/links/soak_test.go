package links

import "os"

// inSoak chooses between the value for make soak and that for make test.
func inSoak[T any](long, short T) T {
	if os.Getenv("HOLDLINE_SOAK") != "" {
		return long
	}
	return short
}
