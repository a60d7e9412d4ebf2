package release

import "runtime/debug"

// Version is the version of the programs and packages. The Makefile reads this line. The minor
// number is fsm.MaxLevel.
const Version = "0.19.0"

// Commit returns the commit that the program was built from; empty if the build did not record it.
func Commit() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				return s.Value
			}
		}
	}
	return ""
}
