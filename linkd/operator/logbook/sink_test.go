package logbook

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
)

func TestBlockedOutputDropsAndCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, output := io.Pipe()
		log := NewLogger(hclog.LoggerOptions{Output: output})
		const lines = 5000
		for range lines { // a blocked call would deadlock the bubble
			log.Named("raft").Info("line", "padding", strings.Repeat("x", 1000))
		}
		go func() {
			<-log.Flushed()
			output.Close()
		}()
		text, _ := io.ReadAll(reader)
		written, dropped := strings.Count(string(text), "raft: line"), int(log.Stats().DroppedLines)
		if dropped == 0 || written+dropped != lines || !strings.Contains(string(text), "lines were dropped") {
			t.Errorf("of %d lines, %d were written and %d dropped; the log ends with %q", lines, written, dropped, text[len(text)-200:])
		}
	})
}
