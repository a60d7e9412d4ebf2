package linktest

import "os"

// InSoak chooses between the value for make soak and that for make test.
func InSoak[T any](long, short T) T {
	if os.Getenv("HOLDLINE_SOAK") != "" {
		return long
	}
	return short
}
