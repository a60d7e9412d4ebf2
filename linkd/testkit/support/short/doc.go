// Package short reduces a costly test to one variant under go test -short, which make test uses.
// It never changes a run without that flag.
package short
