package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// What is written says the same, in the same bytes.
func TestSharedIsWritten(t *testing.T) {
	src, err := os.ReadFile(filepath.Join("testdata", "full.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"full": string(src), "nothing": "", "small": small, "defaults": "limits {}\ntimers {}\nswitch \"s\" {\n  link \"a\" { address = \"h:1\" }\n}\n",
	} {
		t.Run(name, func(t *testing.T) {
			was, err := ParseShared("x.hcl", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			written := was.Write()
			again, err := ParseShared("again.hcl", written)
			if err != nil {
				t.Fatalf("%v in\n%s", err, written)
			}
			if len(was.Changes(again)) > 0 || string(written) != string(again.Write()) {
				t.Errorf("it says something else:\n%s\nand then\n%s", written, again.Write())
			}
			if strings.Contains(string(written), "data_dir") {
				t.Errorf("something of the node is in it:\n%s", written)
			}
		})
	}
}

// A node's file, too, what is its own included.
func TestString(t *testing.T) {
	src := small + "limits {\n  entry_bytes = 8192\n}\n"
	was, err := Parse("x.hcl", []byte(src))
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse("again.hcl", []byte(was.String()))
	if diff := cmp.Diff(was, again); err != nil || diff != "" || again.Limits.EntryBytes != 8192 {
		t.Errorf("%v: -read +written and read again\n%s", err, diff)
	}
}

func TestSharedErrors(t *testing.T) {
	for text, want := range map[string]string{
		"switch \"s\" {}":             `x.hcl:1:1: switch "s" has no link`,
		"swtch {}":                    `did you mean switch?`,
		"limits {\n  sessions = 0\n}": "x.hcl:2:14: sessions is 0, but must be 1..65536",
		"client \"c\" {}":             `client "c" cannot be identified`,
	} {
		if _, err := ParseShared("x.hcl", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
