//go:build unix

package drill

import "syscall"

// Freeze suspends the process and leaves its connections open.
func (n *Process) Freeze() error { return n.Signal(syscall.SIGSTOP) }

// Thaw resumes a frozen process.
func (n *Process) Thaw() error { return n.Signal(syscall.SIGCONT) }
