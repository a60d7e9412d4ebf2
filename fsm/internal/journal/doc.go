// Package journal summarises the feed for applications: one record per call, a bounded list of
// events per switch, and each webhook's place in that list.
//
// It changes its own tables, which devices are watched, and their agents as applications see them. It
// never changes a connection: the call model decides what happened. The journal only decides which record
// a call continues that has outlived linger, and which calls a trunk between two servers joins (joined.go).
// It also deletes and erases the traces of ended calls, in the feed too.
package journal
