package cstaserver

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/csta"
)

// said reads the messages of a listener's clients for traces.
func said(o *Options, events *Events) *trace.Protocol {
	return &trace.Protocol{Cut: cstamap.TraceDecoder.Cut, Read: cstamap.TraceDecoder.Read, Event: func(r *fsm.Record, t trace.Told, edition uint32) []byte {
		w := relay.Writer{BER: relay.Endpoint(o.Encoding, o.Framing, o.DeviceIDs)}
		if v := r.GetRelayed().GetVerbatim(); v != nil { // without its secret values
			values := withClientIDs((*events.view.Load())(), relay.Values{Edition: csta.Edition(edition), IDs: v.Ids, Monitor: decimal(t.Monitor)})
			frame, _ := w.Append(nil, csta.EventInvokeID, csta.Declaration, v.Text, &values)
			return frame
		}
		e := events.encode(new(csta.Encoder), r, editionOf(csta.Edition(edition), w.BER))
		if !e.sendable() {
			return nil
		}
		frame, _ := e.appendFrame(nil, w.BER, decimal(t.Monitor), cstamap.LocalState(t.State), false) // which was short enough before
		return frame
	}}
}
