package drill

import (
	"os/exec"
	"syscall"
)

// own keeps the console's Ctrl+C from the process: this one stops it.
func own(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
