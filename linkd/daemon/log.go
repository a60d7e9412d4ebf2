package daemon

import (
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/operator/logbook"
)

// NewLogger returns the buffered node log that a configuration describes.
func NewLogger(c *config.Config, output io.Writer) hclog.Logger {
	return logbook.NewLogger(hclog.LoggerOptions{Name: c.Node.ID, Level: hclog.LevelFromString(c.Node.LogLevel), JSONFormat: c.Node.LogFormat == "json", Output: output})
}

// flushLog waits at most limit for the buffered lines of a log from NewLogger.
func flushLog(log hclog.Logger, limit time.Duration) {
	if l, ok := log.(*logbook.Logger); ok {
		select {
		case <-l.Flushed():
		case <-time.After(limit):
		}
	}
}
