package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestDecode(t *testing.T) {
	const want = "a,ü\nb\n"
	for name, data := range map[string]string{
		"UTF-8":              want,
		"BOM":                "\xef\xbb\xbf" + want,
		"two BOMs":           "\xef\xbb\xbf\xef\xbb\xbf" + want,
		"concatenated":       "a,ü\r\n\xef\xbb\xbfb\n",
		"CRLF":               "a,ü\r\nb\r\n",
		"CR":                 "a,ü\rb\r",
		"CRLF written twice": "a,ü\r\r\nb\r\r\n",
		"DOS end of file":    want + "\x1a",
		"Latin-1":            "a,\xfc\nb\n",
		"UTF-16LE":           "\xff\xfea\x00,\x00\xfc\x00\r\x00\n\x00b\x00\n\x00",
		"UTF-16BE":           "\xfe\xff\x00a\x00,\x00\xfc\x00\n\x00b\x00\n",
		"UTF-16LE, no BOM":   "a\x00,\x00\xfc\x00\n\x00b\x00\n\x00",
		"UTF-16BE, no BOM":   "\x00a\x00,\x00\xfc\x00\n\x00b\x00\n",
		"UTF-32LE":           "\xff\xfe\x00\x00a\x00\x00\x00,\x00\x00\x00\xfc\x00\x00\x00\n\x00\x00\x00b\x00\x00\x00\n\x00\x00\x00",
	} {
		if got, err := Decode([]byte(data)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, _ := Decode([]byte("ü\n\xfc \x80\n")); string(got) != "ü\nü €\n" {
		t.Errorf("mixed encodings: %q", got)
	}
}

func TestRejected(t *testing.T) {
	for data, want := range map[string]string{
		"PK\x03\x04abc":                 "f: the file is a ZIP archive or a workbook",
		"\xd0\xcf\x11\xe0":              "f: the file is an Office document",
		"first line\nsecond\x00 line\n": "f: line 2 has a NUL byte",
		strings.Repeat("a", MaxBytes+1): "f: the file is larger than the limit of 16 MiB",
	} {
		if _, err := ReadFrom("f", strings.NewReader(data)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.20q: %v, want %s", data, err, want)
		}
	}
}

func TestReadPassword(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if _, err := ReadPassword(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing file: %v", err)
	}
	for data, want := range map[string]string{
		"\xef\xbb\xbfpw\r\n":             "pw",
		"\xff\xfep\x00w\x00\r\x00\n\x00": "pw",
		" \n p w \n \n":                  " p w",
		"p\xe4ss\n":                      "p\xe4ss",
	} {
		if err := os.WriteFile(file, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadPassword(file); err != nil || got != want {
			t.Errorf("%q: %q, %v", data, got, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, s := range []string{"", "\xff\xfea", "a\x00", "\xfe\xff\xd8\x00", "a\xfc\r"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if text, err := Decode(data); err == nil && (!utf8.Valid(text) || strings.ContainsAny(string(text), "\r\x00")) {
			t.Fatalf("%q", text)
		}
	})
}
