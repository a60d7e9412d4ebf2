package diagnose

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/config"
)

// The status is asked for all the time: the file is read when it has changed, and what can't be
// read changes nothing.
func TestFileIsReadWhenItChanges(t *testing.T) {
	name, reads, wrong := filepath.Join(t.TempDir(), "linkd.hcl"), 0, error(nil)
	r := File{Name: name, Read: func() (*config.Config, error) {
		reads++
		return &config.Config{Limits: config.Limits{Sessions: reads}}, wrong
	}}
	written := time.Now()
	write := func() {
		written = written.Add(time.Second)
		if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chtimes(name, written, written)); err != nil {
			t.Fatal(err)
		}
	}
	var c comparison
	look := func(when string, times, sessions int) {
		t.Helper()
		for range 3 {
			c.reread(r)
		}
		if reads != times || sessions > 0 && c.file.Limits.Sessions != sessions {
			t.Errorf("%s: read %d times, want %d; it has %+v", when, reads, times, c.file)
		}
	}
	look("without a file", 0, 0)
	write()
	look("at first", 1, 1)
	write()
	look("changed", 2, 2)
	write()
	wrong = errors.New("half written")
	look("unreadable", 3, 2)
	if c.fault == nil {
		t.Error("an invalid file is not reported")
	}
	write()
	wrong = os.ErrPermission
	look("root's", 4, 2)
	if c.fault != nil {
		t.Errorf("a file that only root can read is reported: %v", c.fault)
	}
}
