package overlay

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// DigestPrefix starts the line with the number of a bubble's turns and their checksum.
const DigestPrefix = "bubble digest:"

// ErrChanged means that a place which the overlay edits is different in the installed Go.
var ErrChanged = errors.New("the overlay does not fit this release of Go")

//go:embed testdata/turns.go
var turns string

// Write generates the overlay for goroot in dir, and returns the file for go build's -overlay flag.
func Write(goroot, dir string) (string, error) {
	src := filepath.Join(goroot, "src")
	files, err := applyEdits(src)
	if err != nil {
		return "", err
	}
	files["runtime/turns.go"] = turns
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	replace := make(map[string]string)
	for name, text := range files {
		edited := filepath.Join(dir, strings.ReplaceAll(name, "/", "_")+".txt")
		if err := os.WriteFile(edited, []byte(text), 0o644); err != nil {
			return "", err
		}
		replace[filepath.Join(src, name)] = edited
	}
	index, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, index, 0o644)
}

// applyEdits returns the edited files by their names under src.
func applyEdits(src string) (map[string]string, error) {
	files := make(map[string]string)
	for _, e := range edits {
		if _, read := files[e.file]; !read {
			text, err := os.ReadFile(filepath.Join(src, e.file))
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrChanged, err)
			}
			files[e.file] = string(text)
		}
		if n := strings.Count(files[e.file], e.old); n != 1 {
			return nil, fmt.Errorf("%w: %s has %q %d times", ErrChanged, e.file, e.old, n)
		}
		replacement := strings.ReplaceAll(e.new, "$0", e.old)
		files[e.file] = strings.Replace(files[e.file], e.old, replacement, 1)
	}
	return files, nil
}
