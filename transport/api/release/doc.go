// Package release identifies the build that the programs come from. It never reads the repository at run time.
package release
