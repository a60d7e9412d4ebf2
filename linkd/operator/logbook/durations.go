package logbook

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
)

// readableDurations is a JSON log that writes "limit_text":"5s" beside "limit":5000000000. The number
// stays, because programs read it.
type readableDurations struct{ hclog.InterceptLogger }

// durationText repeats the duration before it. It is formatted only if its line is written.
type durationText time.Duration

func (d durationText) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// withTexts adds a pair after each duration, and leaves the caller's slice unchanged.
func withTexts(args []any) []any {
	for i := 0; i+1 < len(args); i += 2 {
		if d, ok := args[i+1].(time.Duration); ok {
			args = slices.Concat(args[:i+2], []any{fmt.Sprint(args[i], "_text"), durationText(d)}, args[i+2:])
		}
	}
	return args
}

func (l readableDurations) Log(level hclog.Level, msg string, args ...any) {
	l.InterceptLogger.Log(level, msg, withTexts(args)...)
}

func (l readableDurations) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l readableDurations) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l readableDurations) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l readableDurations) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l readableDurations) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l readableDurations) With(args ...any) hclog.Logger {
	return readableDurations{l.InterceptLogger.With(withTexts(args)...).(hclog.InterceptLogger)}
}

func (l readableDurations) Named(name string) hclog.Logger {
	return readableDurations{l.NamedIntercept(name)}
}

func (l readableDurations) ResetNamed(name string) hclog.Logger {
	return readableDurations{l.ResetNamedIntercept(name)}
}
