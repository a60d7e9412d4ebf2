package platform

import (
	"os/exec"
	"syscall"
)

// Own keeps the console's Ctrl+C from the process: this one stops it.
func Own(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
