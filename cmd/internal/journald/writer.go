package journald

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/go-hclog"
)

// Wrap returns f itself, unless systemd has connected it to the journal. Then it returns a writer of whole
// lines, which have the level that a logger gives them, or else the given one.
//
// A child process inherits JOURNAL_STREAM even if its output is redirected, so the value is compared.
func Wrap(f *os.File, level hclog.Level) io.Writer {
	if id := streamID(f); id == "" || id != os.Getenv("JOURNAL_STREAM") {
		return f
	}
	return writer{f, level}
}

type writer struct {
	to    io.Writer
	level hclog.Level
}

func (w writer) Write(text []byte) (int, error) { return w.LevelWrite(w.level, text) }

// LevelWrite implements hclog.LevelWriter. The journal makes an entry of each line, so each gets the prefix.
func (w writer) LevelWrite(level hclog.Level, text []byte) (int, error) {
	var marked []byte
	for line := range bytes.Lines(text) {
		marked = fmt.Appendf(marked, "<%d>%s", priority(level), line)
	}
	if _, err := w.to.Write(marked); err != nil {
		return 0, err
	}
	return len(text), nil
}

// priority is syslog's number for a level.
func priority(level hclog.Level) int {
	switch level {
	case hclog.Error:
		return 3
	case hclog.Warn:
		return 4
	case hclog.Debug, hclog.Trace:
		return 7
	}
	return 6
}
