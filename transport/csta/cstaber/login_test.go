package cstaber

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestReadLoginsAsEditorsSaveThem(t *testing.T) {
	for name, content := range map[string]string{
		"UTF-8":           "# cti\na:b:c\n",
		"byte order mark": "\ufeffa:b:c\r\n",
		"UTF-16":          "\xff\xfea\x00:\x00b\x00:\x00c\x00\r\x00\n\x00",
	} {
		file := filepath.Join(t.TempDir(), "login")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadLogins(file); err != nil || !slices.Equal(got, []Login{{"a", "b:c"}}) {
			t.Errorf("%s: got %v, %v; want a with password b:c", name, got, err)
		}
	}
}
