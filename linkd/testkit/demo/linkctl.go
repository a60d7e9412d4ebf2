package demo

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// linkctlCommand returns the shell command for the linkctl that belongs to the linkd at a path.
func linkctlCommand(linkd string) string {
	beside := filepath.Join(filepath.Dir(linkd), "linkctl")
	installed, _ := exec.LookPath("linkctl") // empty if there is none
	switch {
	case installed == beside:
	case exists(beside):
		return "'" + strings.ReplaceAll(beside, "'", `'\''`) + "'"
	case exists("cmd/linkctl"):
		return "go run ./cmd/linkctl"
	}
	return "linkctl"
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
