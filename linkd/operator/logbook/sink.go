package logbook

import (
	"bytes"
	"io"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// sinkBytes is how much of the node log may wait for its reader.
const sinkBytes = 1 << 20

// Logger is a node log whose callers never wait for its output. While the reader (journald,
// a container's log driver) is stalled, lines are buffered, then dropped and counted.
type Logger struct {
	hclog.InterceptLogger
	sink *sink
}

// NewLogger is hclog.NewInterceptLogger with a buffered o.Output. In JSON, each duration is also written as text.
func NewLogger(o hclog.LoggerOptions) *Logger {
	s := &sink{to: o.Output}
	o.Output = s
	l := &Logger{hclog.NewInterceptLogger(&o), s}
	if o.JSONFormat {
		l.InterceptLogger = readableDurations{l.InterceptLogger}
	}
	s.resumed = func(lines uint64) { l.Warn("node log output was blocked: lines were dropped", "lines", lines) }
	return l
}

// Flushed returns a channel that is closed once the buffer is empty.
func (l *Logger) Flushed() <-chan struct{} {
	l.sink.mu.Lock()
	defer l.sink.mu.Unlock()
	if l.sink.draining != nil {
		return l.sink.draining
	}
	empty := make(chan struct{})
	close(empty)
	return empty
}

// Stats counts what a Logger lost.
type Stats struct {
	DroppedLines uint64 `help:"Node log lines dropped because the log output was blocked."`
}

// Stats returns the counters since the start.
func (l *Logger) Stats() Stats {
	l.sink.mu.Lock()
	defer l.sink.mu.Unlock()
	return Stats{DroppedLines: l.sink.dropped}
}

// sink receives one whole line per Write, and has a goroutine while lines wait.
type sink struct {
	to      io.Writer
	resumed func(dropped uint64)

	mu       sync.Mutex
	lines    []pendingLine
	size     int
	draining chan struct{} // closed when the goroutine ends; nil without one
	dropped  uint64
	reported uint64
}

type pendingLine struct {
	level hclog.Level
	text  []byte
}

func (s *sink) Write(line []byte) (int, error) { return s.LevelWrite(hclog.NoLevel, line) }

// LevelWrite implements hclog.LevelWriter, and passes the level on to an output that does.
func (s *sink) LevelWrite(level hclog.Level, line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.size > 0 && s.size+len(line) > sinkBytes {
		s.dropped++
		return len(line), nil
	}
	s.lines, s.size = append(s.lines, pendingLine{level, bytes.Clone(line)}), s.size+len(line)
	if s.draining == nil {
		s.draining = make(chan struct{})
		go s.drain()
	}
	return len(line), nil
}

func (s *sink) drain() {
	for {
		s.mu.Lock()
		lines, dropped := s.lines, s.dropped-s.reported
		s.lines, s.size, s.reported = nil, 0, s.dropped
		if len(lines) == 0 && dropped == 0 {
			close(s.draining)
			s.draining = nil
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		if dropped > 0 {
			s.resumed(dropped)
		}
		for _, line := range lines {
			_, _ = s.output(line) // there is nowhere to report a failure
		}
	}
}

func (s *sink) output(line pendingLine) (int, error) {
	if to, ok := s.to.(hclog.LevelWriter); ok {
		return to.LevelWrite(line.level, line.text)
	}
	return s.to.Write(line.text)
}
