package logbook

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// TimeFormat is how times are written, in UTC.
const TimeFormat = "2006-01-02T15:04:05.000Z"

// What is kept of the log.
const (
	mostLines  = 5000
	mostOctets = 4 << 20
)

// Book is told of each line of a log. It is a sink of hclog's.
type Book struct {
	level Level

	mu    sync.Mutex
	lines []Line // oldest first
	size  int
}

// Line is one line of the log.
type Line struct {
	Time  time.Time
	Level hclog.Level
	Name  string // of the part that wrote it
	Text  string // fixed
	Pairs []Pair
}

// Pair is a key with its value.
type Pair struct {
	Key, Value string
	Figure     bool // a number, a time or a truth: never what somebody wrote
}

// New makes a book of a log whose level is that of the node's file. A log that takes no sinks
// has no last lines.
func New(log hclog.Logger) *Book {
	b := &Book{level: Level{log: log, file: log.GetLevel()}}
	if l, ok := log.(hclog.InterceptLogger); ok {
		l.RegisterSink(b)
	}
	return b
}

// Level is that of the log.
func (b *Book) Level() *Level { return &b.level }

// Accept implements hclog.SinkAdapter.
func (b *Book) Accept(name string, level hclog.Level, text string, args ...any) {
	if level < b.level.log.GetLevel() {
		return
	}
	l := Line{Time: time.Now(), Level: level, Name: name, Text: text}
	for i := 0; i+1 < len(args); i += 2 {
		if _, repeated := args[i+1].(durationText); !repeated {
			l.Pairs = append(l.Pairs, pair(args[i], args[i+1]))
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lines = append(b.lines, l)
	b.size += l.size()
	for len(b.lines) > mostLines || b.size > mostOctets {
		b.size -= b.lines[0].size()
		b.lines[0], b.lines = Line{}, b.lines[1:]
	}
}

func pair(key, value any) Pair {
	p := Pair{Key: fmt.Sprint(key), Value: fmt.Sprint(value)}
	switch v := value.(type) {
	case hclog.Format:
		if len(v) > 0 {
			p.Value = fmt.Sprintf(fmt.Sprint(v[0]), v[1:]...)
		}
	case bool, int, int32, int64, uint8, uint16, uint32, uint64, float64, time.Duration:
		p.Figure = true
	}
	return p
}

func (l *Line) size() int {
	n := 100 + len(l.Text)
	for _, p := range l.Pairs {
		n += 40 + len(p.Key) + len(p.Value)
	}
	return n
}

// Last are the last lines, oldest first.
func (b *Book) Last() []Line {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]Line(nil), b.lines...)
}

// Write writes a line as the log does for people, each value as show gives it.
func (l *Line) Write(to *strings.Builder, show func(Pair) string) {
	fmt.Fprintf(to, "%s [%s] %s: %s", l.Time.UTC().Format(TimeFormat), strings.ToUpper(l.Level.String()), l.Name, l.Text)
	for _, p := range l.Pairs {
		value := show(p)
		if strings.ContainsAny(value, " \t\n\"") || value == "" {
			value = fmt.Sprintf("%q", value)
		}
		fmt.Fprintf(to, " %s=%s", p.Key, value)
	}
	to.WriteByte('\n')
}
