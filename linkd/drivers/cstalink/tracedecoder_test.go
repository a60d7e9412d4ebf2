package cstalink

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// The trace has both sides of a link, and knows which monitor is whose.
func TestTraceOfALink(t *testing.T) {
	ring := trace.New(1 << 20)
	source := ring.Link(cstamap.TraceDecoder, "pbx", "l")
	linked(t, func(o *Options) { o.Trace = source }, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "1000", "m1")
		f.event(`<HeldEvent NS><monitorCrossRefID>m1</monitorCrossRefID></HeldEvent>`)
		s.told()
		if source.Monitor("1000") != "m1" || source.Monitor("1001") != "" {
			t.Errorf("the monitor of 1000 is %q, that of 1001 %q", source.Monitor("1000"), source.Monitor("1001"))
		}
	})
	var got []string
	ring.After(trace.Place{}, time.Time{}, func(r trace.Record) bool {
		r.Source.Protocol.Messages(r.Octets, func(frame []byte, number uint32) {
			got = append(got, fmt.Sprintf("%s %d said=%t", cstamap.TraceDecoder.Read(frame).Name, number, r.Said))
		})
		return true
	})
	want := []string{"SystemStatus 0 said=false", "SystemStatusResponse 0 said=true", "MonitorStart 1 said=true", "MonitorStartResponse 1 said=false", "HeldEvent 0 said=false"}
	if !slices.Equal(got, want) {
		t.Errorf("kept %q, want %q", got, want)
	}
}
