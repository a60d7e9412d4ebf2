package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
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
		"UTF-16LE":           "\xff\xfea\x00,\x00\xfc\x00\r\x00\n\x00b\x00\n\x00",
		"UTF-16BE":           "\xfe\xff\x00a\x00,\x00\xfc\x00\n\x00b\x00\n",
	} {
		if got, err := Decode([]byte(data)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, _ := Decode([]byte("\xef\xbb\xbfü\r\n\xfc \x80\r\n")); string(got) != "ü\n\xfc \x80\n" {
		t.Errorf("the bytes of a legacy code page have changed: %q", got)
	}
}

func TestRejected(t *testing.T) {
	for data, want := range map[string]string{
		"PK\x03\x04\x14\x00\x06":            "f: line 1: a NUL byte shows a workbook",
		"a\x00,\x00\xfc\x00\n\x00":          "f: line 1: a NUL byte", // UTF-16 without a byte order mark
		"\xff\xfe\x00\x00a\x00\x00\x00":     "f: line 1: a NUL byte", // UTF-32
		"first line\r\n\xff\xfea\x00\n\x00": "f: line 2: a NUL byte", // PowerShell has appended to a UTF-8 file
		strings.Repeat("a", MaxBytes+1):     "f: the file is larger than the limit of 16 MiB",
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
		"pw\n\x00\x00":                   "pw",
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

func TestOnlyCommentsOfHCLMayHaveALegacyCodePage(t *testing.T) {
	for text, line := range map[string]int{
		"# B\xfcro\na = \"ü\" // B\xfcro\n/* 1\nB\xfcro */": 0,
		"# B\xfcro\na = \"B\xfcro\"":                        2,
		"a = \"\\\"#\xfc\"":                                 1,
		"a = \"http://b\xfcro\"":                            1,
		"/* a */ b\xfcro = 1 /* b */":                       1,
		"# \"\n\na = <<E\n# B\xfcro\nE\n":                   4,
	} {
		got := 0
		if wrong, ok := errors.AsType[*LineError](CheckHCL([]byte(text))); ok && errors.Is(wrong, ErrNotUTF8) {
			got = wrong.Line
		}
		if got != line {
			t.Errorf("%q is rejected in line %d, want %d", text, got, line)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, s := range []string{"", "\xff\xfea", "a\x00", "\xfe\xff\xd8\x00", "a\xfc\r"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if text, err := Decode(data); err == nil && strings.ContainsAny(string(text), "\r\x00") {
			t.Fatalf("%q", text)
		}
	})
}
