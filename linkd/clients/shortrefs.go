package clients

import (
	"fmt"
	"strconv"
)

// shortRefs gives a connection's monitors cross references of two bytes, for clients that keep no more.
// They are in the text form of package cstaber. A monitor has the low bytes of its number unless another
// has them, so it usually keeps its cross reference on the next connection.
type shortRefs struct {
	byXref map[uint64]string
	byText map[string]uint64
}

// of returns a monitor's cross reference. That of an ended monitor stays valid until another needs it.
func (r *shortRefs) of(xref uint64, live map[uint64]*Monitor) string {
	if text, ok := r.byXref[xref]; ok {
		return text
	}
	for i := range uint64(1 << 16) {
		text := fmt.Sprintf("0x%04x", uint16(xref+i))
		if holder := r.byText[text]; live[holder] == nil {
			delete(r.byXref, holder)
			r.byXref[xref], r.byText[text] = text, xref
			return text
		}
	}
	return strconv.FormatUint(xref, 10)
}

// ShortenMonitorIDs makes the cross references of this connection two bytes long. Call it before the
// first monitor starts.
func (s *Session) ShortenMonitorIDs() {
	s.shortRefs = &shortRefs{byXref: make(map[uint64]string), byText: make(map[string]uint64)}
	s.monitors.name = s.MonitorID
}

// MonitorID is a monitor's cross reference as the client knows it.
func (s *Session) MonitorID(xref uint64) string {
	if s.shortRefs != nil {
		return s.shortRefs.of(xref, s.monitors.byXref)
	}
	return strconv.FormatUint(xref, 10)
}

// MonitorOf is the reverse of MonitorID.
func (s *Session) MonitorOf(id string) (xref uint64, ok bool) {
	if s.shortRefs != nil && s.shortRefs.byText[id] != 0 {
		return s.shortRefs.byText[id], true
	}
	xref, err := strconv.ParseUint(id, 10, 64)
	return xref, err == nil && xref != 0
}
