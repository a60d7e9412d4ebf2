package cstaface

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// A request is one request of a client, and the answer to it as it takes shape.
type request struct {
	a    *association
	m    *model.Model
	id   int // invoke ID
	n    *xmltree.Node
	log  *host.Request
	w    *writer // the answer; what a service adds comes into it
	then func()  // what follows the answer
}

// A service carries out one kind of request. The answer says what was so then, however late it is sent.
type service func(q *request) error

// receive handles one frame of the client.
func (a *association) receive(id int, body []byte) {
	if a.ended || a.link.hung != nil {
		return
	}
	a.heard, a.misses = a.f.s.Model.Now, 0
	n, err := xmltree.Parse(body)
	if err != nil {
		a.violates(id, body, err.Error())
		a.end(err.Error(), false)
		return
	}
	if a.surplus {
		a.turnAway(id, n)
		return
	}
	if serve, ok := sessionServices[n.Name]; ok {
		a.receiveSession(a.record(id, n), body, serve)
		return
	}
	if n.Space == VendorNamespace && a.record(id, n).echo() {
		return
	}
	if a.serveVendors(id, n) {
		return
	}
	if reason := a.judge(id, n); reason != "" {
		a.violates(id, body, reason)
		switch {
		case isResponse(n.Name):
		case clientMessages[n.Name] == nil:
			a.record(id, n).refuse(errUnsupported)
		default:
			a.record(id, n).refuse(errParameter)
		}
		return
	}
	a.f.exchange(n.Name, 1, 0)
	if isResponse(n.Name) {
		a.answered(id, n, body)
		return
	}
	a.readDevices(n)
	a.record(id, n).carryOut()
}

var (
	errParameter   = model.Operation("invalidParameterValue")
	errUnsupported = model.Operation("serviceNotSupported")
)

// judge checks a message against the standard and settles the edition with the first one. It returns what is wrong.
func (a *association) judge(id int, n *xmltree.Node) string {
	edition := editionOf(n.Space)
	if edition != 0 && edition <= a.f.opt.Edition && (a.edition == 0 || a.assumed && !isResponse(n.Name)) {
		a.edition, a.assumed = edition, false
	}
	if a.edition == 0 {
		a.edition = a.f.opt.Edition
	}
	shape := clientMessages[n.Name]
	if shape == nil {
		if slices.Contains(notSimulated, n.Name) {
			return ""
		}
		return "the standard defines no request " + n.Name
	}
	if err := shape.check(n, cstaName(a.edition), a.edition); err != nil {
		return err.Error()
	}
	if id > lastInvokeID {
		return "invoke ID 9999 is reserved for events"
	}
	return ""
}

// answered takes the answer to one of our requests.
func (a *association) answered(id int, n *xmltree.Node, body []byte) {
	name, ok := a.pending[id]
	delete(a.pending, id)
	if !ok {
		a.violates(id, body, n.Name+" matches no pending request")
	} else if n.Name != name+"Response" && n.Name != "CSTAErrorCode" {
		a.violates(id, body, n.Name+" is not a valid response to "+name)
	}
}

// turnAway refuses a client that is one too many.
func (a *association) turnAway(id int, n *xmltree.Node) {
	if n.Name == "StartApplicationSession" && a.f.opt.Vendor.FreeAfter > 0 {
		a.send(id, sessionMessage(n.Name+"NegResponse"))
	} else if n.Name == "StartApplicationSession" {
		a.refuseSession(id, n.Name, "maxNumberSessions")
	} else if !isResponse(n.Name) {
		a.edition = a.f.opt.Edition
		a.record(id, n).refuse(model.NoResource("resourceLimitExceeded"))
	}
	a.end("too many associations", false)
}

// record notes a request in the log.
func (a *association) record(id int, n *xmltree.Node) *request {
	r := &host.Request{
		Link: a.link.Number, Association: a.id, InvokeID: id, Service: n.Name,
		Correlator: n.Value("correlatorData", "string"), User: n.Value("userData", "string"),
	}
	for _, child := range n.Children {
		mention(r, child, 0)
	}
	return &request{a: a, m: a.f.s.Model, id: id, n: n, log: a.f.s.Record(r, true)}
}

var deviceElements = []string{
	"deviceID", "deviceObject", "callingDevice", "calledDirectoryNumber", "consultedDevice", "transferredTo", "deviceToJoin",
	"device", "routeSelected", "forwardDN", "group", "acdGroup", "routeingDevice",
}

// mention collects the devices and calls of a request.
func mention(r *host.Request, n *xmltree.Node, depth int) {
	leaf := len(n.Children) == 0 && (n.Name == "newDestination" || n.Name == "snapshotObject")
	if n.Name == "callID" {
		r.Calls = append(r.Calls, n.Value())
	} else if leaf || slices.Contains(deviceElements, n.Name) {
		r.Devices = append(r.Devices, n.Value())
	}
	if depth < 3 && n.Name != "extensions" && n.Name != "privateData" {
		for _, child := range n.Children {
			mention(r, child, depth+1)
		}
	}
}

// carryOut executes a request and answers it, as far as the faults let it.
func (q *request) carryOut() {
	f := q.a.f
	if habit := f.opt.StatusRequest; q.n.Name == "RequestSystemStatus" && habit != StatusAnswered {
		if habit == StatusRefused {
			q.refuse(errUnsupported)
		}
		return
	}
	if q.refusedByDetachedServer() {
		return
	}
	pick := func(rules []*host.Rule) *host.Rule { return host.Pick(rules, q.log, q.m.Now, f.rng) }
	if rule := pick(f.deny); rule != nil && !oneWay[q.n.Name] {
		q.refuse(denial(rule.Fault))
		return
	}
	if rule := pick(f.mute); rule != nil {
		if rule.Execute {
			q.execute()
			f.s.Tell()
		} else {
			q.log.Result = "ignored"
		}
		return
	}
	rule := pick(f.slow)
	if rule == nil {
		q.execute()
		q.finish()
		return
	}
	if rule.AnswerOnly {
		q.execute()
	}
	q.m.After(time.Duration(rule.DelayMS)*time.Millisecond, func() {
		if !rule.AnswerOnly && !q.a.ended {
			q.execute()
		}
		q.finish()
	})
}

// denial is what a fault refuses a request with.
func denial(f host.Fault) error {
	if category, value, ok := strings.Cut(f.Error, "/"); ok {
		return &model.Refusal{Category: category, Value: value}
	}
	return model.Operation("requestIncompatibleWithObject")
}

// execute carries a request out.
func (q *request) execute() {
	if before := q.a.f.opt.BeforeRequest; before != nil {
		before(q.log)
		q.a.f.s.Tell()
	}
	q.w = q.a.message(q.n.Name + "Response")
	if serve := services[q.n.Name]; serve != nil {
		q.settle(serve(q))
	} else {
		q.settle(errUnsupported)
	}
	if oneWay[q.n.Name] {
		q.w = nil
	}
}

// settle notes what became of a request. An error is the answer.
func (q *request) settle(err error) {
	q.a.f.s.Settle(q.log, err)
	if refusal, is := errors.AsType[*model.Refusal](err); is {
		if q.w = q.exception(refusal); q.w == nil {
			q.w = q.a.message("CSTAErrorCode", refusal.Category, refusal.Value)
		}
	}
}

func (q *request) refuse(err error) {
	q.settle(err)
	q.finish()
}

// finish sends the answer: before the events that the request caused, or after them.
func (q *request) finish() {
	if q.w == nil || q.a.ended {
		return
	}
	if q.a.f.opt.LateResponses {
		q.a.f.s.Tell()
	}
	q.a.send(q.id, q.w)
	q.log.Answered = !q.a.ended
	if q.then != nil {
		q.then()
	}
}

// call finds the live call that a ConnectionID names.
func (q *request) call(n *xmltree.Node) (*model.Call, error) {
	c := q.a.f.named(q.a.link.Number, n.Value("callID"))
	if c == nil {
		return nil, model.ErrCall
	}
	return c, nil
}

// connection finds the live connection that an element names; it must be in one of the given states, if any are given.
func (q *request) connection(element string, states ...model.State) (*model.Call, string, error) {
	n := q.n.Get(element)
	c, err := q.call(n)
	if err != nil {
		return nil, "", err
	}
	device := deviceNamed(q.m.Habits, n.Value("deviceID"))
	switch k := c.At(device); {
	case k == nil:
		return nil, "", model.ErrConnection
	case len(states) > 0 && !slices.Contains(states, k.State):
		return nil, "", model.ErrState
	}
	return c, device, nil
}

// data is what came with a request for the call.
func (q *request) data() model.Data {
	return model.Data{Correlator: q.n.Hex("correlatorData", "string"), User: q.n.Hex("userData", "string")}
}
