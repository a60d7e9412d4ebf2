package drill

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// The flows below only make traffic. Agents are shared and times are random, so a call may go otherwise
// than its flow's name says. The PBX's logs say what happened.

// flow is what the people in one kind of call do.
type flow struct {
	name   string
	dial   string            // empty: caller makes the call
	from   string            // a DN; empty: an external caller
	caller func(c *customer) // nil: the caller waits for the others
	phones []phoneStep       // for each phone that rings in turn; any further one talks
	mutex  func(*callCentre) *sync.Mutex
}

type phoneStep func(c *customer, p *asterisktest.Phone, l *asterisktest.Leg)

// customer is one caller.
type customer struct {
	*callCentre
	number string // of an external caller
	leg    *asterisktest.Leg
	steps  chan phoneStep
}

const (
	longestCall = 45 * time.Second
	pickupDN    = "1017" // never answers
	parkingLot  = "700"
	parkingSlot = "701"
)

// queueFlows enter a queue. Each is played twice as often as one of otherFlows.
var queueFlows = []flow{
	{name: "answered by a Local member", dial: "7000"},
	{name: "answered by a phone", dial: "7001"},
	{name: "impatient", dial: "7000", caller: hangsUpAfter(600, 2500), phones: []phoneStep{ignore}},
	{name: "declined by the first agent", dial: "7001", phones: []phoneStep{decline}},
	{name: "abandoned in an unstaffed queue", dial: asterisktest.UnstaffedQueue, caller: hangsUpAfter(1500, 6000)},
	{name: "left by key", dial: asterisktest.UnstaffedQueue, caller: pressesOne},
	{name: "through the menu", dial: asterisktest.Menu, caller: pressesOne},
	{name: "overflow", dial: asterisktest.OverflowAtOnce},
	{name: "overflow after a prompt", dial: asterisktest.OverflowAfterPrompt},
	{name: "overflow to voicemail", dial: asterisktest.OverflowToVoicemail, caller: hangsUpAfter(5000, 6000)},
	{name: "unprovisioned queue", dial: "7003"},
	{name: "blind transfer from a Local member into a queue", dial: "7000", phones: []phoneStep{blindTransfer("7001")}},
	{name: "blind transfer from a phone into a queue", dial: "7001", phones: []phoneStep{blindTransfer("7000")}},
	{name: "abandoned after a transfer into a queue", dial: "1021", phones: []phoneStep{blindTransfer(asterisktest.UnstaffedQueue)}, caller: hangsUpAfter(6000, 8000)},
	{name: "attended transfer into a queue", dial: "7001", phones: []phoneStep{attendedTransfer("7000")}},
	{name: "attended transfer to a colleague", dial: "7000", phones: []phoneStep{attendedTransfer("1022")}},
}

var otherFlows = []flow{
	{name: "direct", dial: "1020"},
	{name: "missed", dial: asterisktest.AbsentDN, caller: hangsUpAfter(1000, 2500)},
	{name: "busy", dial: "1021", phones: []phoneStep{decline}},
	{name: "ring group", dial: asterisktest.RingGroup},
	{name: "hang-up in the menu", dial: asterisktest.Menu, caller: hangsUpAfter(1500, 3000)},
	{name: "closed", dial: asterisktest.Closed},
	{name: "voicemail", dial: asterisktest.Voicemail, caller: hangsUpAfter(2000, 3000)},
	{name: "queue refuses", dial: asterisktest.RefusingQueue, caller: hangsUpAfter(2000, 3000)},
	{name: "forwarded to a mobile", dial: asterisktest.Forwarded},
	{name: "follow-me", dial: asterisktest.FollowMe},
	{name: "transfer to a mobile", dial: "1021", phones: []phoneStep{blindTransfer(asterisktest.Mobile)}},
	{name: "pickup", dial: pickupDN, caller: isPickedUp, mutex: func(c *callCentre) *sync.Mutex { return &c.pickup }},
	{name: "parked", dial: "1022", phones: []phoneStep{park}, mutex: func(c *callCentre) *sync.Mutex { return &c.parking }},
	{name: "internal", from: "1023", dial: "1020"},
	{name: "outbound", from: "1023", dial: asterisktest.Mobile},
	{name: "outbound to a busy number", from: "1022", dial: asterisktest.BusyNumber},
	{name: "outbound in vain", from: "1021", dial: asterisktest.SilentNumber, caller: hangsUpAfter(1000, 2500)},
}

// callCentre has the people at the phones of asterisk.CallCentre, on either PBX.
type callCentre struct {
	ctx             context.Context
	phones          map[string]*asterisktest.Phone
	pickup, parking sync.Mutex // each feature code serves one caller at a time

	mu        sync.Mutex
	customers map[string]*customer // by number
	flowOf    map[string]string    // names, by the caller's number
}

var numberInFrom = regexp.MustCompile(`sip:(\d+)@`)

// staff puts people at the phones. It must be called before the PBX starts.
func staff(ctx context.Context, phones map[string]*asterisktest.Phone) *callCentre {
	c := &callCentre{ctx: ctx, phones: phones, customers: make(map[string]*customer), flowOf: make(map[string]string)}
	for _, p := range phones {
		switch p.Number {
		case asterisktest.AbsentDN, pickupDN, asterisktest.SilentNumber:
		case asterisktest.BusyNumber:
			p.Ring = (*asterisktest.Leg).Decline
		default:
			p.Ring = func(l *asterisktest.Leg) { c.rings(p, l) }
		}
	}
	return c
}

// rings takes the next step of the flow of the caller whom a phone shows.
func (c *callCentre) rings(p *asterisktest.Phone, l *asterisktest.Leg) {
	who := &customer{callCentre: c, leg: l}
	c.mu.Lock()
	if m := numberInFrom.FindStringSubmatch(l.Header("from")); m != nil && c.customers[m[1]] != nil {
		who = c.customers[m[1]]
	}
	c.mu.Unlock()
	select {
	case step := <-who.steps:
		step(who, p, l)
	default:
		converse(who, p, l)
	}
}

// play makes the nth call, and returns when its caller has hung up.
func (c *callCentre) play(n int, f flow) {
	if f.mutex != nil {
		f.mutex(c).Lock()
		defer f.mutex(c).Unlock()
	}
	who := &customer{callCentre: c, steps: make(chan phoneStep, len(f.phones))}
	for _, step := range f.phones {
		who.steps <- step
	}
	if f.dial == "" {
		f.caller(who)
		return
	}
	if number := fmt.Sprintf("30555%05d", n); f.from == "" {
		c.mu.Lock()
		who.leg = c.phones["carrier"].CallAs(number, f.dial)
		who.number, c.customers[number], c.flowOf[number] = number, who, f.name
		c.mu.Unlock()
	} else {
		who.leg = c.phones[f.from].Call(f.dial)
	}
	if f.caller != nil {
		f.caller(who)
	}
	who.leg.Reaches("over", longestCall)
	who.hangUp(who.leg)
}

func (c *callCentre) pause(fromMS, toMS int) {
	_ = sleep(c.ctx, time.Duration(fromMS+rand.IntN(toMS-fromMS))*time.Millisecond)
}

// hangUp ends a leg, also if an answer crosses its CANCEL.
func (c *callCentre) hangUp(l *asterisktest.Leg) {
	for l.HangUp(); !l.Reaches("over", time.Second) && c.ctx.Err() == nil; {
		l.HangUp()
	}
}

func hangsUpAfter(fromMS, toMS int) func(*customer) {
	return func(c *customer) {
		c.pause(fromMS, toMS)
		c.hangUp(c.leg)
	}
}

func pressesOne(c *customer) {
	c.pause(1500, 3000)
	c.leg.Press('1')
}

func isPickedUp(c *customer) {
	c.pause(1000, 1500)
	c.dialAndTalk("1023", "*8"+pickupDN)
}

// dialAndTalk joins the caller by a feature code.
func (c *customer) dialAndTalk(dn, code string) {
	l := c.phones[dn].Call(code)
	c.pause(2000, 3000)
	c.hangUp(c.leg)
	c.hangUp(l)
}

// answers reports whether the call was still there to be answered and talked in.
func (c *customer) answers(l *asterisktest.Leg) bool {
	c.pause(300, 1500)
	l.Take()
	c.pause(1000, 2000)
	_, state := l.Where()
	return state == "up"
}

func converse(c *customer, _ *asterisktest.Phone, l *asterisktest.Leg) {
	if c.answers(l) {
		c.pause(500, 1500)
		c.hangUp([]*asterisktest.Leg{l, c.leg}[rand.IntN(2)])
	}
}

func ignore(*customer, *asterisktest.Phone, *asterisktest.Leg) {}

func decline(c *customer, _ *asterisktest.Phone, l *asterisktest.Leg) {
	c.pause(300, 1000)
	l.Decline()
}

func blindTransfer(to string) phoneStep {
	return func(c *customer, _ *asterisktest.Phone, l *asterisktest.Leg) {
		if c.answers(l) {
			l.Transfer(to, nil)
			l.Reaches("over", time.Second)
			c.hangUp(l)
		}
	}
}

// attendedTransfer to a queue may complete before an agent has answered.
func attendedTransfer(to string) phoneStep {
	return func(c *customer, p *asterisktest.Phone, l *asterisktest.Leg) {
		if !c.answers(l) {
			return
		}
		l.Hold(true)
		consultation := p.Call(to)
		if consultation.Reaches("up", 5*time.Second) {
			c.pause(700, 1400)
			l.Transfer("", consultation)
			consultation.Reaches("over", 2*time.Second) // a BYE before Asterisk's own could end the transferred call
		}
		c.hangUp(l)
		c.hangUp(consultation)
	}
}

func park(c *customer, p *asterisktest.Phone, l *asterisktest.Leg) {
	blindTransfer(parkingLot)(c, p, l)
	c.pause(1000, 2000)
	c.dialAndTalk("1023", parkingSlot)
}
