package asterisk

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// summary has the headers that a model reads of most events. A server reads them once for all of its links.
type summary struct {
	of            *ami.Message
	at            time.Time
	channel, dest callgraph.Sighting
	exten         string
	presentation  string
}

func summarise(m *ami.Message) *summary {
	s := &summary{of: m, at: m.Time(), channel: sightingOf(m, ""), exten: m.Get("Exten"), presentation: presentationIn(m)}
	if m.Get("DestUniqueid") != "" {
		s.dest = sightingOf(m, "Dest")
	}
	return s
}

// summaryOf returns the summary of a message, and reuses that of the present event.
func (p *pbxModel) summaryOf(m *ami.Message) *summary {
	if p.event != nil && p.event.of == m {
		return p.event
	}
	return summarise(m)
}
