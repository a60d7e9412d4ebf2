package tlsfiles

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/raftnet/authority"
)

func TestFilesThatCannotBeUsed(t *testing.T) {
	ca, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Issue(t.TempDir(), "n1", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := Pair(files.Cert, files.Key)
	if err != nil || !slices.Equal(Names(pair.Leaf), []string{"n1"}) {
		t.Errorf("%v: certificate for %q", err, Names(pair.Leaf))
	}
	if _, err := Pair(files.Cert, files.CA); err == nil || !strings.Contains(err.Error(), files.CA) {
		t.Errorf("took an authority for a key: %v", err)
	}
	if _, err := Authorities(files.CA); err != nil {
		t.Error(err)
	}
	if _, err := Authorities(files.Key); err == nil || !strings.Contains(err.Error(), files.Key) {
		t.Errorf("took a key for an authority: %v", err)
	}
}

// What changes is read again, once. What can't be read changes nothing, and is said once.
func TestLatest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "f")
	stamp := time.Now()
	write := func(text string) {
		t.Helper()
		stamp = stamp.Add(time.Second)
		if err := errors.Join(os.WriteFile(file, []byte(text), 0o600), os.Chtimes(file, stamp, stamp)); err != nil {
			t.Fatal(err)
		}
	}
	reads := 0
	read := func() (string, error) {
		reads++
		text, err := os.ReadFile(file)
		if string(text) == "bad" {
			err = errors.New("bad")
		}
		return string(text), err
	}
	var log bytes.Buffer
	logger := hclog.New(&hclog.LoggerOptions{Output: &log})
	if _, err := Follow(logger, read, file); err == nil {
		t.Error("followed a file that isn't there")
	}
	write("one")
	l, err := Follow(logger, read, file)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ write, now string }{{"", "one"}, {"two", "two"}, {"bad", "two"}, {"three", "three"}} {
		if step.write != "" {
			write(step.write)
		}
		for range 3 {
			if got := l.Now(); got != step.now {
				t.Errorf("after %q: %q, want %q", step.write, got, step.now)
			}
		}
	}
	if reads != 4 || strings.Count(log.String(), "are unusable") != 1 || strings.Count(log.String(), "reloaded") != 2 {
		t.Errorf("read %d times; log:\n%s", reads, log.String())
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if got := l.Now(); got != "three" {
		t.Errorf("without its file: %q", got)
	}
}

// A certificate ends with its authority, if that is sooner.
func TestEnds(t *testing.T) {
	issue := func(authorityLife, life time.Duration) authority.Files {
		ca, err := authority.New(authorityLife)
		if err != nil {
			t.Fatal(err)
		}
		files, err := ca.Issue(t.TempDir(), "n1", life)
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	long, short := issue(48*time.Hour, time.Hour), issue(time.Hour, 48*time.Hour)
	for what, c := range map[string]struct {
		files authority.Files
		ca    string
		want  time.Duration
	}{"the certificate": {long, long.CA, time.Hour}, "its authority": {short, short.CA, time.Hour}, "no authority is named": {short, "", 48 * time.Hour}} {
		ends, err := Ends(c.files.Cert, c.files.Key, c.ca)
		if left := time.Until(ends); err != nil || left > c.want || left < c.want-time.Minute {
			t.Errorf("%s: ends in %s, %v", what, left, err)
		}
	}
	if ends, err := Ends(long.Cert, long.Key, short.CA); err == nil {
		t.Errorf("one that nobody vouches for ends at %s", ends)
	}
	if ends, err := Ends(long.Cert, short.Key, ""); err == nil {
		t.Errorf("one with another key ends at %s", ends)
	}
}
