package overlay

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakeGOROOT has nothing but the places that the overlay edits, each passed through change.
func fakeGOROOT(t *testing.T, change func(edit) string) string {
	t.Helper()
	files := make(map[string]string)
	for _, e := range edits {
		files[e.file] += change(e) + "\n"
	}
	goroot := t.TempDir()
	for name, text := range files {
		name = filepath.Join(goroot, "src", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return goroot
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestOverlayEditsCopiesAndKeepsLineNumbers(t *testing.T) {
	goroot := fakeGOROOT(t, func(e edit) string { return e.old })
	name, err := Write(goroot, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var index struct{ Replace map[string]string }
	if err := json.Unmarshal([]byte(read(t, name)), &index); err != nil {
		t.Fatal(err)
	}
	for _, e := range edits {
		installed := filepath.Join(goroot, "src", e.file)
		before, after := read(t, installed), read(t, index.Replace[installed])
		want := strings.ReplaceAll(e.new, "$0", e.old)
		if !strings.Contains(after, want) || strings.Contains(before, want) {
			t.Errorf("%s: want %q in the overlay's copy only", e.file, want)
		}
		if strings.Count(before, "\n") != strings.Count(after, "\n") {
			t.Errorf("%s: the number of lines has changed", e.file)
		}
	}
	if added := read(t, index.Replace[filepath.Join(goroot, "src/runtime/turns.go")]); !strings.Contains(added, DigestPrefix) {
		t.Error("the added file does not print the digest")
	}
}

func TestOverlayStopsAtAChangedPlace(t *testing.T) {
	last := edits[len(edits)-1]
	for name, text := range map[string]string{"missing": "", "ambiguous": last.old + last.old} {
		goroot := fakeGOROOT(t, func(e edit) string {
			if e == last {
				return text
			}
			return e.old
		})
		if _, err := Write(goroot, t.TempDir()); !errors.Is(err, ErrChanged) || !strings.Contains(err.Error(), last.file) {
			t.Errorf("%s place: error %v, want ErrChanged for %s", name, err, last.file)
		}
	}
}
