package logbook

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Verbose is how long a log that says more than usual goes on, if nobody says how long.
const Verbose = 15 * time.Minute

// OfFile is the level that the node's file says.
const OfFile = "file"

// Level is a log's.
type Level struct {
	log hclog.Logger

	mu    sync.Mutex
	file  hclog.Level
	own   bool      // it was set by somebody, and isn't over
	until time.Time // zero: it stays
	sets  int       // how often it was set
}

// File says what the node's file says. It counts unless somebody has set another one.
func (l *Level) File(level string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file = hclog.LevelFromString(level)
	if !l.own {
		l.log.SetLevel(l.file)
	}
}

// Check says what is wrong with a level's name.
func Check(level string) error {
	if to := hclog.LevelFromString(level); level != OfFile && (to < hclog.Trace || to > hclog.Error) {
		return fmt.Errorf("unknown log level %q: use trace, debug, info, warn, error, or file for the configured level", level)
	}
	return nil
}

// Set sets the level for a while, and then it is the file's again; 0: for Verbose, or as long as
// the process lives if it says no more than information.
func (l *Level) Set(level string, lasts time.Duration) error {
	if err := Check(level); err != nil {
		return err
	}
	to := hclog.LevelFromString(level)
	if lasts == 0 && (to == hclog.Trace || to == hclog.Debug) {
		lasts = Verbose
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sets++
	l.own, l.until = false, time.Time{}
	if level == OfFile {
		l.log.SetLevel(l.file)
		return nil
	}
	l.own = true
	l.log.SetLevel(to)
	if lasts > 0 {
		set := l.sets
		time.AfterFunc(lasts, func() { l.over(set) })
		l.until = time.Now().Add(lasts)
	}
	return nil
}

// over ends a level whose time is over, unless it was set again.
func (l *Level) over(set int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sets != set {
		return
	}
	l.own, l.until = false, time.Time{}
	l.log.SetLevel(l.file)
	l.log.Info("log level restored to the configured level", "log_level", l.file)
}

// Now is the level, that of the file, and when it will be that again; zero: it stays.
func (l *Level) Now() (level, file string, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.log.GetLevel().String(), l.file.String(), l.until
}
