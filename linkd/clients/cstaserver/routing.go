package cstaserver

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// routing puts a router's message into the log.
func (c *conn) routing(in inbound) *csta.ErrorCode {
	invoke, m := in.invoke, in.msg
	command := clients.Command{Invoke: uint32(invoke), Name: m.Name(), Ask: new(fsmpb.ClientCommand)}
	answer := func(id string, a *fsmpb.RouteAnswer) *csta.ErrorCode {
		route, err := strconv.ParseUint(strings.TrimSpace(id), 10, 64)
		if err != nil || !c.routes(route) {
			return refuse(csta.ErrorOperation, csta.OpInvalidRouteingCrossRefID)
		}
		a.Route, command.Mute, command.Ask.Body = route, true, &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: a}
		return nil
	}
	var code *csta.ErrorCode
	switch m := m.(type) {
	case *csta.RouteRegister:
		command.Ask.Body = &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: cstamap.Number(m.RouteingDevice)}}
	case *csta.RouteRegisterCancel:
		id, err := strconv.ParseUint(strings.TrimSpace(m.RouteRegisterReqID), 10, 64)
		if err != nil || !c.Session.Attached() {
			return refuse(csta.ErrorOperation, csta.OpInvalidRouteRegistrationCrossRefID)
		}
		command.Ask.Body = &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: id}}
	case *csta.RouteSelect:
		if m.RouteSelected.IsZero() {
			return refuse(csta.ErrorOperation, csta.OpInvalidDestination)
		}
		var own cstamap.Own
		if c.emulated() {
			var err error
			if own, err = cstamap.ReadOwn(m.Extensions); err != nil {
				return refuse(csta.ErrorOperation, "invalidParameterValue")
			}
		}
		code = answer(m.CrossRefIdentifier, &fsmpb.RouteAnswer{
			Kind: fsmpb.RouteAnswer_SELECT, Variables: own.Variables, Destination: cstamap.Number(m.RouteSelected),
			RouteUsedWanted: m.RouteUsedReq != nil && *m.RouteUsedReq, Correlator: m.CorrelatorData,
		})
	case *csta.RouteReject:
		code = answer(m.CrossRefIdentifier, &fsmpb.RouteAnswer{
			Kind: fsmpb.RouteAnswer_REJECT, Reason: string(m.RejectCause), Correlator: m.CorrelatorData,
		})
	case *csta.RouteEnd:
		a := &fsmpb.RouteAnswer{Kind: fsmpb.RouteAnswer_END, Correlator: m.CorrelatorData}
		if e := m.ErrorValue; e != nil {
			a.Reason = string(e.Category) + "/" + string(e.Value)
		}
		code = answer(m.CrossRefIdentifier, a)
	}
	switch a := command.Ask.GetRouteAnswer(); {
	case code != nil:
	case a != nil && c.Relayed() && !c.HasDestinations():
		var body []byte
		if a.Relay, body, code = c.cut(in); code == nil {
			c.Session.Relay(command, body)
		}
	default:
		c.Session.Submit(command)
	}
	return code
}

// routes tells whether a dialogue waits for this client.
func (c *conn) routes(id uint64) bool {
	v := c.View()
	r, ok := v.Route(id)
	if !ok || r.Selected || !c.Session.Attached() {
		return false
	}
	for g := range v.Registrations() {
		if g.Id == r.Registration {
			return g.Session == c.Session.ID
		}
	}
	return slices.Contains(r.Monitoring, c.Session.ID)
}

// routeAsked asks the client for a call's destination.
func (c *conn) routeAsked(rec *fsm.Record, k *fsmpb.RouteAsked) {
	r := k.Route
	if r.Verbatim != nil {
		c.relayRouting(r.Verbatim, r.Id, r.Registration, r.DueMs-rec.TimeMs)
		return
	}
	current := r.Current
	if current == nil {
		current = &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: r.Device}
	}
	m := &csta.RouteRequest{
		CrossRefIdentifier: decimal(r.Id), RouteRegisterReqID: decimal(r.Registration), CurrentRoute: cstamap.Subject(current, r.Device),
		CallingDevice: cstamap.Subject(r.Calling, ""), RouteingDevice: csta.Subject(r.Device), RoutedCall: cstamap.Connection(r.Call, r.Device),
		CorrelatorData: r.Data.GetCorrelator(), ReplyTimeout: timeLeft(rec, r.DueMs),
	}
	if r.Durable {
		if m.Extensions = cstamap.WithVariables(nil, r.Data); !c.fits(m) {
			m.Extensions = nil
		}
	}
	c.request(m)
}

// timeLeft is how long a router has for its answer, in ms; nil: no time is set.
func timeLeft(rec *fsm.Record, due int64) *int {
	if due <= rec.TimeMs {
		return nil
	}
	return new(int(due - rec.TimeMs))
}

// routeOver tells the client what became of a routing dialogue, or that its
// registration ended.
func (c *conn) routeOver(rec *fsm.Record, k *fsmpb.RouteOver) {
	id, registration := decimal(k.Route), ""
	if k.Registration != 0 {
		registration = decimal(k.Registration)
	}
	switch {
	case k.Verbatim != nil:
		c.relayRouting(k.Verbatim, k.Route, k.Registration, k.DueMs-rec.TimeMs)
	case k.Route == 0:
		if registration != "" {
			c.request(&csta.RouteRegisterAbort{RouteRegisterReqID: registration})
		}
	case k.Reroute:
		c.request(&csta.ReRoute{CrossRefIdentifier: id, RouteRegisterReqID: registration, ReplyTimeout: timeLeft(rec, k.DueMs)})
	case k.IsUsed:
		c.request(&csta.RouteUsed{CrossRefIdentifier: id, RouteRegisterReqID: registration, RouteUsed: cstamap.Subject(k.Used, "")})
	default:
		end := &csta.RouteEnd{CrossRefIdentifier: id, RouteRegisterReqID: registration}
		if category, value, ok := strings.Cut(k.Reason, "/"); ok {
			end.ErrorValue = refuse(csta.ErrorCategory(category), csta.ErrorValue(value))
		}
		c.request(end)
	}
}
