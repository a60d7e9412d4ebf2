package testbed

import (
	"fmt"
	"os"
	"os/exec"
)

// Programs returns a directory with linkd and linkctl: HOLDLINE_BIN, into which make builds them
// once for all packages, or else a new one, which remove deletes.
func Programs() (dir string, remove func(), err error) {
	if dir := os.Getenv("HOLDLINE_BIN"); dir != "" {
		return dir, func() {}, nil
	}
	if dir, err = os.MkdirTemp("", "holdline-programs-"); err != nil {
		return "", nil, err
	}
	remove = func() { _ = os.RemoveAll(dir) }
	const cmd = "github.com/holdline/holdline/cmd/"
	if out, err := exec.Command("go", "build", "-o", dir, cmd+"linkd", cmd+"linkctl").CombinedOutput(); err != nil {
		remove()
		return "", nil, fmt.Errorf("build the programs: %w\n%s", err, out)
	}
	return dir, remove, nil
}
