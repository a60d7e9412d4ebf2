package cstaserver

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// emulated reports whether Holdline provides attached data, treatments and recording for the
// client's switch.
func (c *conn) emulated() bool { return c.View().Emulates(c.o.Switch) }

// media reads a request that only such a switch is asked for; any other stays unknown.
func (c *conn) media(in inbound) csta.Message {
	if _, unknown := in.msg.(*csta.UnknownMessage); !unknown || !c.emulated() {
		return in.msg
	}
	if c.ber != nil {
		if m, err := new(cstaber.Decoder).DecodeMedia(in.body); err == nil {
			return m
		}
	} else if m, _, err := csta.DecodeMedia(in.body); err == nil {
		return m
	}
	return in.msg
}

// rightFor is the right that admits a request. The session checks its objects later.
func (c *conn) rightFor(m csta.Message) auth.Right {
	switch m.(type) {
	case *csta.PlayMessage, *csta.RecordMessage, *csta.Suspend, *csta.Resume, *csta.Stop, *csta.AssociateData, *csta.SingleStepConferenceCall:
		if r, _, code := cstamap.Request(m); code == nil {
			c.aim(r)
			return c.RightFor(r)
		}
	}
	return right(m)
}

// aim decides what a Stop ends: the treatment of a call at a route point, or else a recording.
func (c *conn) aim(r *fsmpb.Request) {
	if r.Service == fsmpb.Service_STOP_RECORDING && c.AtRoutePoint(r.First) {
		r.Service = fsmpb.Service_STOP_PLAYING
	}
}

// tellCollected sends a StopEvent with the caller's digits, which are not in the Raft log. The
// event is not shared with other connections, so that the digits expire with the vault's copy.
func (c *conn) tellCollected(k *fsmpb.CallChange, to []clients.Hearer) (n int) {
	m, ok := cstamap.CallEvent(k).(*csta.StopEvent)
	if !ok {
		return 0
	}
	if digits := c.Secrets(&fsmpb.Verbatim{Secret: k.Collected}); digits != nil {
		m.Extensions = cstamap.WithDigits(m.Extensions, digits)
	}
	for _, h := range to {
		if m.MonitorCrossRefID = h.Monitor.ID; c.put(csta.EventInvokeID, m) == nil {
			n++
		}
	}
	return n
}
