package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestNodeFileAsEditorsSaveIt(t *testing.T) {
	const file = "# Büro\nnode {\n  id = \"n1\" // Büro\n  data_dir = \"/srv/Zoë\"\n}\n/* Büro */\ncluster {\n  peer \"n1\" { address = \"127.0.0.1:7400\" }\n}\n"
	crlf := strings.ReplaceAll(file, "\n", "\r\n")
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(crlf)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ content, rejection string }{
		"CRLF with a byte order mark": {content: "\uFEFF" + crlf},
		"CR":                          {content: strings.ReplaceAll(file, "\n", "\r")},
		"UTF-16":                      {content: utf16},
		"Latin-1 in comments":         {content: strings.ReplaceAll(crlf, "ü", "\xfc")},
		"Latin-1 in a value":          {strings.ReplaceAll(crlf, "ë", "\xeb"), "linkd.hcl:4:1: the text is not UTF-8: save the file as UTF-8"},
		"UTF-16 without its mark":     {utf16[2:], "linkd.hcl:1:1: a NUL byte"},
	} {
		path := filepath.Join(t.TempDir(), "linkd.hcl")
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		switch loaded, err := Load(path); {
		case c.rejection != "":
			if err == nil || !strings.Contains(err.Error(), c.rejection) {
				t.Errorf("%s: got %v, want %q", name, err, c.rejection)
			}
		case err != nil:
			t.Errorf("%s: %v", name, err)
		case loaded.Node.DataDir != "/srv/Zoë":
			t.Errorf("%s: data_dir is %q", name, loaded.Node.DataDir)
		}
	}
}
