// Package short reduces a costly test to one variant under go test -short, which make test uses.
// Without that flag it changes nothing.
package short
