//go:build unix && !linux

package platform

import (
	"os/exec"
	"syscall"
)

// Own keeps signals of the terminal from the process: this one ends it.
func Own(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
