package platform

import (
	"os/exec"
	"syscall"
)

// Own ties the process to this one: it ends with it, whatever happens.
func Own(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
