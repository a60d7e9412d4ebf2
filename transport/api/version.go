package api

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/holdline/holdline/transport/api/release"
)

// Version is the program's version, such as 0.12.0.
func Version() string { return release.Version }

// Build says what this program was built from, and with what: its commit, the day of that,
// and Go's release.
func Build() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return runtime.Version()
	}
	return build(info.Settings)
}

func build(settings []debug.BuildSetting) string {
	set := make(map[string]string)
	for _, s := range settings {
		set[s.Key] = s.Value
	}
	from := "commit unknown"
	if commit := set["vcs.revision"]; commit != "" {
		from = fmt.Sprintf("commit %.12s of %s", commit, set["vcs.time"])
	}
	if set["vcs.modified"] == "true" {
		from += " with local changes"
	}
	return fmt.Sprintf("%s, %s %s/%s", from, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
