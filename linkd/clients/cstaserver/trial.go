package cstaserver

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/forecast"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
)

// During a trial, a connection records its client's requests for linkctl trial, and what would become of
// them afterwards.

// maxTrialRequests bounds conn.onTrial. It exceeds the requests that a connection can have queued.
const maxTrialRequests = 10000

func (c *conn) noteTrialRequest(in inbound) {
	if !c.View().OnTrial(c.o.Switch) {
		c.onTrial = nil
		return
	}
	if c.onTrial == nil || len(c.onTrial) >= maxTrialRequests {
		c.onTrial = make(map[uint16]string)
	}
	name := in.msg.Name()
	service := strings.Clone(name[:min(len(name), maxName)])
	c.onTrial[in.invoke] = service
	c.Recorder().Sent(service, forecast.Dropped(in.body, in.msg, c.pathOf(in)))
}

// pathOf returns the way that a request takes.
func (c *conn) pathOf(in inbound) forecast.Path {
	p := forecast.Path{Emulated: c.emulated(), ToBER: c.ber == nil && c.switchOption("csta_encoding") == relay.BER}
	_, startsMonitor := in.msg.(*csta.MonitorStart)
	switch {
	case !c.Relayed():
	case isBookkeeping(in.msg):
		p.Relayed = startsMonitor // its private data is
	case c.HasDestinations():
		p.Relayed = relay.Inspect(in.body, in.info.Namespace).Kind == relay.Query
	default:
		p.Relayed = true
	}
	return p
}

// noteTrialReply records the switch's refusal of a request. It replaces the trial's own rejection with the one
// that would follow the trial, if any.
func (c *conn) noteTrialReply(invoke uint16, k *fsmpb.Reply) {
	service, recorded := c.onTrial[invoke]
	switch {
	case !recorded || k.Category == "":
	case k.GetDone().GetVerbatim() != nil:
		c.noteTrialRefusal(invoke, cmp.Or(k.Value, k.Category))
	case k.Value == fsm.RefusedOnTrial:
		c.noteTrialError(invoke, forecast.Rejection(c.View(), c.o.Switch, service, k.GetDone().GetRequest()))
	case service == (*csta.MonitorStart)(nil).Name(): // it has no unknown outcome, so generic is the switch's
		c.noteTrialRefusal(invoke, cmp.Or(k.Value, k.Category))
	}
}

// noteTrialError is noteTrialRefusal for Holdline's own errors, among which generic stands for a passing fault.
func (c *conn) noteTrialError(invoke uint16, value string) {
	if value == string(csta.OpGeneric) {
		value = ""
	}
	c.noteTrialRefusal(invoke, value)
}

// noteTrialRefusal records a request's error, unless there is none or it would pass with an outage or overload.
func (c *conn) noteTrialRefusal(invoke uint16, value string) {
	service, recorded := c.onTrial[invoke]
	delete(c.onTrial, invoke)
	switch value {
	case "", "networkOutOfService", "resourceBusy":
		return
	}
	if recorded {
		c.Recorder().WouldReject(service, value)
	}
}
