package ctl

import (
	"bytes"
	"io"
	"regexp"
	"time"
)

var printedTime = regexp.MustCompile(`\d\d:\d\d:\d\d`)

// zoneNote names the time zone once, below the first screen that has a time.
type zoneNote struct{ shown bool }

// newZoneNote returns nil unless the output is a terminal, because scripts read each line as a row.
func newZoneNote(out io.Writer) *zoneNote {
	if !isTerminal(out) {
		return nil
	}
	return new(zoneNote)
}

func (z *zoneNote) addTo(s *screen) {
	if z == nil || z.shown || !printedTime.Match(s.buf.Bytes()) {
		return
	}
	z.shown = true
	zone := when(time.Now().UnixMilli()).zone()
	if !bytes.Contains(s.buf.Bytes(), []byte(" "+zone)) {
		s.linef("(times are local, now %s)", zone)
	}
}

// zone is the name of the time zone that local uses.
func (w when) zone() string { return time.UnixMilli(int64(w)).Local().Format("MST") }
