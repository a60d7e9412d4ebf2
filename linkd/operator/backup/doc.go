// Package backup turns one state into the parts of a backup, and a part into the commands that restore it.
// A backup never has members, sessions, live calls or pending requests, so restoring it cannot split a
// cluster or repeat a request.
package backup
