package inventory

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWrapUpTimesFollowAsterisksSyntax(t *testing.T) {
	for text, want := range map[string]string{
		"[general]\nwrapuptime=9\n[a]\nwrapuptime = 15 ; s\r\n[b]\nWrapupTime => 30\n[c]\n;wrapuptime=5\n[d]\nwrapuptime=0": "map[a:15s b:30s]",
		"[base](!)\nwrapuptime=10\n[a](base)\n[b](base)\nwrapuptime=0\n[c]\n[c](+)\nwrapuptime=5":                           "map[a:10s c:5s]",
		"[a]\n;-- old\nwrapuptime=5\n--;\n[b]\n;--------\nwrapuptime=7":                                                     "map[b:7s]",
		"#include more.conf\n#tryinclude absent.conf\n#include absent/*.conf":                                               "map[7001:20s]",
		"#include \"absent.conf\"": "copy that file too",
		"#include queues.conf":     "nested",
		"[a]\nwrapuptime=soon":     "number of seconds",
	} {
		dir := t.TempDir()
		for name, content := range map[string]string{"queues.conf": text, "more.conf": "[7001]\nwrapuptime=20\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := fmt.Sprint(WrapUpTimes(filepath.Join(dir, "queues.conf"))); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
