package logbook

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func newLog(level string) (hclog.InterceptLogger, *bytes.Buffer) {
	var out bytes.Buffer
	return hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "n1", Level: hclog.LevelFromString(level), Output: &out, DisableTime: true}), &out
}

func TestLastLines(t *testing.T) {
	log, out := newLog("info")
	b := New(log)
	log.Named("links").With("switch", "pbx").Warn("link down", "link", "a", "reason", errors.New("call +4930123 failed"), "tries", 3, "again", hclog.Fmt("in %d s", 5))
	log.Debug("not logged")
	if len(b.Last()) != 1 {
		t.Fatalf("%d lines, logged is\n%s", len(b.Last()), out)
	}
	var text strings.Builder
	b.Last()[0].Write(&text, func(p Pair) string {
		if p.Figure {
			return p.Value
		}
		return strings.ReplaceAll(p.Value, "+4930123", "•••")
	})
	if _, line, _ := strings.Cut(text.String(), " "); line != "[WARN] n1.links: link down switch=pbx link=a reason=\"call ••• failed\" tries=3 again=\"in 5 s\"\n" {
		t.Errorf("got %s", line)
	}
	for i := range 2 * mostLines {
		log.Info("line", "i", i, "long", strings.Repeat("x", 2000*(i%2)))
	}
	all := b.Last()
	if last := all[len(all)-1].Pairs[0].Value; last != fmt.Sprint(2*mostLines-1) || len(all) > mostLines || len(all) < 1000 || b.size > mostOctets {
		t.Errorf("%d lines of %d octets up to %s", len(all), b.size, last)
	}
}

func TestLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, _ := newLog("info")
		l := New(log).Level()
		want := func(when, level, file string, until time.Duration) {
			t.Helper()
			synctest.Wait()
			is, of, ends := l.Now()
			if !ends.IsZero() != (until > 0) || until > 0 && time.Until(ends) != until || is != level || of != file || log.Named("x").GetLevel().String() != level {
				t.Errorf("%s: %s until %v, the file's is %s; want %s for %v, %s", when, is, ends, of, level, until, file)
			}
		}
		set := func(level string, lasts time.Duration) {
			t.Helper()
			if err := l.Set(level, lasts); err != nil {
				t.Error(err)
			}
		}
		want("at first", "info", "info", 0)
		set("debug", 0)
		want("without a time", "debug", "info", Verbose)
		time.Sleep(Verbose - time.Minute)
		set("trace", 2*time.Minute)
		time.Sleep(time.Minute)
		want("as the first one's time is over", "trace", "info", time.Minute)
		l.File("warn")
		want("with another file", "trace", "warn", time.Minute)
		time.Sleep(time.Minute)
		want("as its time is over", "warn", "warn", 0)
		set("error", 0)
		time.Sleep(24 * time.Hour)
		want("a day later", "error", "warn", 0)
		set("file", 0)
		want("as the file says", "warn", "warn", 0)
		l.File("info")
		want("with the first file", "info", "info", 0)
		if err := l.Set("loud", 0); err == nil || !strings.Contains(err.Error(), "use trace, debug, info, warn, error, or file") {
			t.Errorf("loud: %v", err)
		}
	})
}
