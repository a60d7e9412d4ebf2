package cstaserver

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cstamap"
	"github.com/holdline/holdline/linkd/internal/relay"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/holdline/holdline/transport/csta"
)

// said reads what clients said and were told, for people.
var said = &trace.Protocol{Cut: cstamap.Said.Cut, Read: cstamap.Said.Read, Event: func(r *fsm.Record, t trace.Told, edition uint32) []byte {
	if v := r.GetRelayed().GetVerbatim(); v != nil { // without its secret values
		frame, _ := relay.AppendFrame(nil, csta.EventInvokeID, csta.Declaration, v.Text, &relay.Values{Edition: csta.Edition(edition), IDs: v.Ids, Monitor: decimal(t.Monitor)})
		return frame
	}
	e := encode(new(csta.Encoder), r, csta.Edition(edition))
	if e.xml == nil {
		return nil
	}
	frame, _ := e.xml.AppendFrame(nil, decimal(t.Monitor), cstamap.LocalState(t.State), false) // which was short enough before
	return frame
}}
