// Package journald gives the lines on standard error their priorities in systemd's journal.
//
// It never changes output that goes to a terminal, a pipe or a file.
package journald
