package xsiface

import (
	"encoding/base64"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// A request is a request as the services see it, and the answer as it takes shape.
type request struct {
	x       *xsp
	f       *Face
	m       *model.Model
	http    *http.Request
	path    []string // without the base, unescaped
	query   url.Values
	body    []byte
	service string // its name in the log and in faults
	log     *host.Request
	reply   reply
}

// A service carries out one kind of request. Without a word of its own the answer is a plain yes.
type service func(q *request) error

// A reply is the answer to one request.
type reply struct {
	status  int
	body    string
	header  map[string]string
	channel *channel // whose stream follows
	delay   time.Duration
}

// say answers with a document.
func (q *request) say(root string, body func(w *writer)) { q.reply.body = document(root, body) }

// A refusal is why a request isn't carried out.
type refusal struct {
	status, code int
	summary      string
}

func (r *refusal) Error() string { return r.summary }

// Error codes. Those of a set and a subscription that are gone were seen on live servers; the others are made up.
const (
	codeSetGone          = 110842
	codeSubscriptionGone = 110862
	codeOther            = 110000
)

func forbidden(summary string) error  { return &refusal{http.StatusForbidden, codeOther, summary} }
func notFound(summary string) error   { return &refusal{http.StatusNotFound, codeOther, summary} }
func badRequest(summary string) error { return &refusal{http.StatusBadRequest, codeOther, summary} }

func unavailable(summary string) *refusal {
	return &refusal{http.StatusServiceUnavailable, codeOther, summary}
}

var (
	errNoSet          = &refusal{http.StatusForbidden, codeSetGone, "Channel set not found."}
	errNoSubscription = &refusal{http.StatusForbidden, codeSubscriptionGone, "Subscription not found."}
	errNoChannel      = notFound("Channel not found.")
	errNoUser         = notFound("User not found.")
	errNoCall         = notFound("Call not found.")
	errWrongState     = forbidden("The call is in the wrong state.")
)

func (r *refusal) reply() reply {
	return reply{status: r.status, body: document("ErrorInfo", func(w *writer) {
		w.text("summary", r.summary)
		w.text("summaryEnglish", r.summary)
		w.text("errorCode", strconv.Itoa(r.code))
	})}
}

// answer finds out what a request asks for, and carries it out unless a fault is in the way.
func (x *xsp) answer(r *http.Request, body []byte) reply {
	f := x.f
	q := &request{x: x, f: f, m: f.s.Model, http: r, query: r.URL.Query(), body: body, reply: reply{status: http.StatusOK}}
	serve := q.route()
	q.log = &host.Request{Link: x.Number, Service: q.service}
	if rule := host.Pick(f.ruled, q.log, q.m.Now, f.rng); rule != nil {
		f.counts.Injected++
		if rule.Execute && serve != nil { // only the response is lost
			f.s.Record(q.log, true)
			f.s.Settle(q.log, serve(q))
		}
		return ruled(rule, r)
	}
	if q.m.Now.Before(x.detached) && q.service != "heartbeat" {
		f.counts.Injected++
		return unavailable("No application server is available.").reply()
	}
	if !f.lets(r) {
		f.counts.Unauthorized++
		return reply{status: http.StatusUnauthorized, header: map[string]string{"WWW-Authenticate": `Basic realm="BroadWorks"`}}
	}
	if serve == nil {
		x.violated(r.Method+" "+r.URL.Path, "unknown path")
		return notFound("Not found.").(*refusal).reply()
	}
	free := q.service == "heartbeat" || q.service == "eventresponse" // too many for limits and the log
	if !free && !f.budget.spend(f.opt.Rate, q.m.Now) {
		f.counts.Overloaded++
		a := unavailable("The server is overloaded.").reply()
		a.header = map[string]string{"Retry-After": "1"}
		return a
	}
	f.s.Record(q.log, !free)
	err := serve(q)
	if _, is := errors.AsType[*model.Refusal](err); is {
		err = errWrongState // BroadWorks has no other word for what a phone refuses
	}
	f.s.Settle(q.log, err)
	q.log.Answered = true
	if refused, is := errors.AsType[*refusal](err); is {
		return refused.reply()
	}
	q.reply.delay = f.impaired.Delay(q.log, q.m.Now, f.rng)
	return q.reply
}

// ruled is the response that a fault gives. It has no body, as a proxy's, unless the fault has a reason.
func ruled(rule *host.Rule, r *http.Request) reply {
	a := reply{status: rule.HTTPStatus}
	if rule.Reason != "" {
		a = (&refusal{rule.HTTPStatus, codeOther, rule.Reason}).reply()
	}
	a.header = make(map[string]string)
	if rule.RetryAfter > 0 {
		a.header["Retry-After"] = strconv.Itoa(rule.RetryAfter)
	}
	if rule.HTTPStatus/100 == 3 {
		a.header["Location"] = r.URL.RequestURI()
	}
	return a
}

// lets checks who asks.
func (f *Face) lets(r *http.Request) bool {
	kind, value, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch strings.ToLower(kind) {
	case "basic":
		return value == base64.StdEncoding.EncodeToString([]byte(f.opt.User+":"+f.opt.Password))
	case "bearer":
		return value == f.opt.Token
	}
	return false
}

// A budget is what is left of the rate that is allowed.
type budget struct {
	tokens float64
	spent  time.Time // when the tokens were counted last
}

// spend takes one request off a rate; 0 is no limit.
func (b *budget) spend(rate float64, now time.Time) bool {
	if rate == 0 {
		return true
	}
	b.tokens = min(rate, b.tokens+now.Sub(b.spent).Seconds()*rate)
	b.spent = now
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}

// cut cuts the connection of the request.
func (q *request) cut() {
	if c, ok := q.http.Context().Value(connKey{}).(net.Conn); ok {
		host.Reset(c)
	}
}

func (q *request) violates(reason string) {
	q.x.violated(q.http.Method+" "+q.http.URL.Path+"\n"+string(q.body), reason)
}

// bad refuses what is against the interface.
func (q *request) bad(reason, summary string) error {
	q.violates(reason)
	return badRequest(summary)
}

// schema is the order of the children of the documents that clients send, typed from the interface.
var schema = map[string]string{
	"RoutePointDistribute":      "agentId callingLineIdNumber callingLineIdName timeInQueue numberOfCallsInQueue longestWaitTime whisperMessageAudioUrl whisperMessageVideoUrl",
	"RoutePointBlindTransfer":   "address",
	"RoutePointPlayBusy":        "duration busyPattern playCollectId",
	"RoutePointPlayMusicOnHold": "duration digitMap playCollectId",
	"RoutePointPlayRingBack":    "duration digitMap playCollectId",
	"RoutePointPlaySilence":     "duration digitMap playCollectId",
	"RoutePointPlayTreatment":   "audioUrlList videoUrlList numberOfPlay digitMap",
	"HotelingGuest":             "active enableAssociationLimit associationLimitHours hostUserId",
	"Channel":                   "channelId channelSetId priority weight expires applicationId",
	"EventResponse":             "eventID statusCode reason",
	"Subscription": `subscriptionId sharedSubscriptionId subscriberId clientId targetIdType targetGrpParentId targetId targetSubId event
		eventPackageList expires httpContact channelSetId applicationId`,
	"Conference":             "state endpoint appearance muted conferenceType conferenceParticipantList",
	"ApplicationController":  "state",
	"DoNotDisturb":           "active ringSplash",
	"CallForwardingAlways":   "active forwardToPhoneNumber ringSplash",
	"CallForwardingBusy":     "active forwardToPhoneNumber",
	"CallForwardingNoAnswer": "active forwardToPhoneNumber numberOfRings",
	"CallCenter": `agentACDState agentUnavailableCode useDefaultGuardTimer enableGuardTimer guardTimerSeconds
		useSystemDefaultUnavailableSettings forceAgentUnavailableOnDNDActivation forceUnavailableOnPersonalCalls
		forceAgentUnavailableOnBouncedCallLimit numberConsecutiveBouncedCallsToForceAgentUnavailable
		makeOutgoingCallsAsCallCenter outgoingCallDNIS callCenterList`,
}

// document reads the body, which has to be a document with that root. What is in the wrong order or isn't known is a
// violation, and taken all the same, as a live server does; what can't be read is refused.
func (q *request) document(root string) (*xmltree.Node, error) {
	if kind := q.http.Header.Get("Content-Type"); !strings.HasPrefix(kind, "application/xml") {
		q.violates("the content type is " + strconv.Quote(kind) + ", want application/xml")
	}
	n, err := xmltree.Parse(q.body)
	if err != nil {
		return nil, q.bad(err.Error(), "The request can't be read.")
	}
	if n.Name != root || n.Space != namespace {
		return nil, q.bad("the root is {"+n.Space+"}"+n.Name+", want {"+namespace+"}"+root, "Unexpected document.")
	}
	last, order := -1, strings.Fields(schema[root])
	for _, child := range n.Children {
		at := slices.Index(order, child.Name)
		switch {
		case at < 0 || child.Space != namespace:
			q.violates(root + " has no " + child.Name)
		case at == last:
			q.violates(root + " has two " + child.Name)
		case at < last:
			q.violates(child.Name + " is out of order")
		}
		last = max(last, at)
	}
	// What is granted doesn't depend on what is asked for, but that has to be a number of seconds.
	if text := n.Value("expires"); text != "" {
		if s, err := strconv.Atoi(text); err != nil || s < 0 || s > 1<<31-1 {
			return nil, q.bad("expires is "+strconv.Quote(text), "Invalid expiry.")
		}
	}
	return n, nil
}

// positive returns a number from 1 on, or what it is by default.
func (q *request) positive(n *xmltree.Node, name string, otherwise int) int {
	text := n.Value(name)
	if text == "" {
		return otherwise
	}
	v, err := strconv.Atoi(text)
	if err != nil || v < 1 || v > 1<<20 {
		q.violates(name + " is " + strconv.Quote(text))
		return otherwise
	}
	return v
}
