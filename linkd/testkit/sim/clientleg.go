package sim

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// A further client is compared with the feed, not with the switch, so that its checks are the same
// whatever happened on the switch leg.

// clientLeg is what a further client has received. Its host's mutex guards it.
type clientLeg struct {
	received map[string][]receipt // by device
	checked  map[string]int       // so many of these
	lost     uint64               // messagesLost at the last check
	twins    bool                 // at that check, an abandoned connection had left a second session of its name
}

// receipt is one event that a client has read.
type receipt struct {
	event  string
	conn   *hostConn
	number int // on that connection, from 0
}

func (r receipt) String() string { return r.event }

// feedEvents is what the feed has had for each device's monitors.
type feedEvents struct {
	at     fsm.Position
	events map[string][]string
}

var rootElement = regexp.MustCompile(`<(?:\w+:)?(\w+)`)

// eventKey makes the names of an event in ECMA-323 and in the feed equal.
func eventKey(name string) string {
	return strings.NewReplacer("EVENT", "", "_", "", "TRANSFERED", "TRANSFERRED").Replace(strings.ToUpper(name))
}

func (c *extraClient) record(device string, _ int, event []byte) {
	c.host.locked(func() {
		if c.leg.received == nil {
			c.leg.received, c.leg.checked = make(map[string][]receipt), make(map[string]int)
		}
		conn := c.host.current
		c.leg.received[device] = append(c.leg.received[device], receipt{eventKey(string(rootElement.FindSubmatch(event)[1])), conn, conn.events})
		conn.events++
	})
}

// read takes the feed's new events. It returns their number by device, and whether the switch leg had a gap.
func (f *feedEvents) read(feed *fsm.Feed) (fresh map[string]int, gap bool) {
	if fresh = make(map[string]int); f.events == nil {
		f.events = make(map[string][]string)
	}
	err := feed.After(f.at, func(r *fsm.Record) bool {
		add := func(device, name string) {
			if !r.ModelOnly && r.Switch == firstSwitch {
				f.events[device] = append(f.events[device], eventKey(name))
				fresh[device]++
			}
		}
		switch k := r.Kind.(type) {
		case *fsmpb.Record_Call:
			for _, h := range k.Call.Heard {
				add(h.Device, k.Call.Type.String())
			}
		case *fsmpb.Record_Agent:
			add(k.Agent.Device, k.Agent.Type.String())
		case *fsmpb.Record_Feature:
			add(k.Feature.Device, k.Feature.Type.String())
		case *fsmpb.Record_Private:
			add(k.Private.Via, "Private")
		case *fsmpb.Record_Relayed:
			add(k.Relayed.Device, cmp.Or(k.Relayed.Name, k.Relayed.Type.String()))
		case *fsmpb.Record_Status:
			gap = gap || k.Status.Status == fsm.StatusMessagesLost
		}
		return true
	})
	f.at = feed.Last()
	return fresh, gap || err != nil
}

// checkClients verifies the further clients' events of a settled episode.
func (w *world) checkClients(ep *episodeRun) {
	for _, a := range w.attached {
		a.check(ep)
	}
	if len(w.clients) == 0 {
		return
	}
	v := w.leader().running().Replica().View()
	fresh, switchGap := w.feed.read(v.Feed())
	sessions := make(map[string]int)
	for s := range v.Sessions() {
		sessions[s.Identity]++
	}
	for _, c := range w.clients {
		lost, client := c.Report().Lost, c.conduct()
		c.leg.twins = sessions["client:"+c.Name()] > 1
		client.namesake = client.namesake || c.leg.twins
		c.host.locked(func() {
			switch {
			case ep == nil:
			case lost == c.leg.lost:
				w.compareClient(c, fresh, w.terms(ep, client))
			case !switchGap && !w.terms(ep, client).Waives(promise.Resumes):
				w.fail("%s received messagesLost although its events could be replayed", c.Name())
			}
			c.leg.lost = lost
			for device, all := range c.leg.received {
				c.leg.checked[device] = len(all)
			}
		})
	}
}

// compareClient requires a client to have each event of the feed, and again only those that it had not confirmed.
func (w *world) compareClient(c *extraClient, fresh map[string]int, terms *promise.Terms) {
	for _, device := range w.devices {
		events, received, from := w.feed.events[device], c.leg.received[device], c.leg.checked[device]
		start := len(events) - fresh[device]
		if c.listener.ber { // the client's bridge does not decode Play
			isPlay := func(event string) bool { return event == "PLAY" }
			start = len(slices.DeleteFunc(slices.Clone(events[:start]), isPlay))
			events = slices.DeleteFunc(slices.Clone(events), isPlay)
		}
		isComplete := promise.Decide(terms, func(t *promise.Terms) (bool, bool) {
			ok := follows(events, start, received, from, func(r receipt) bool { return r.mayRepeat(t) })
			return ok, ok
		})
		switch {
		case isComplete:
			w.count(func(r *Result) { r.ClientEvents += fresh[device] })
		case follows(events, start, received, from, func(receipt) bool { return true }):
			w.fail("%s received more duplicates of %s than documented\n  feed:     %v\n  received: %v", c.Name(), device, events[start:], received[from:])
		default:
			w.fail("%s lost events of %s without messagesLost\n  feed:     %v\n  received: %v", c.Name(), device, events[start:], received[from:])
		}
	}
}

// mayRepeat reports whether an event may be replayed after its connection has ended: the client had not
// confirmed it, or only just.
func (r receipt) mayRepeat(terms *promise.Terms) bool {
	i := slices.IndexFunc(r.conn.responses, func(o response) bool { return o.events > r.number })
	if i < 0 {
		return true
	}
	excess := r.conn.ended.Sub(r.conn.responses[i].at) - promise.CommitTime
	return excess <= 0 || terms.Excuses(promise.Deviation{Check: promise.ConfirmedOnce, By: excess})
}

// follows reports whether received[from:] is events[start:], except that a new connection may go back
// by the repeatable events at the end of the one before.
func follows(events []string, start int, received []receipt, from int, repeatable func(receipt) bool) bool {
	at := map[int]bool{start: true} // the positions that the client may be at
	for i := from; i < len(received); i++ {
		back := 0
		for j := i - 1; j >= 0 && received[j].conn != received[i].conn && repeatable(received[j]); j-- {
			back++
		}
		next := make(map[int]bool)
		for p := range at {
			for q := max(0, p-back); q <= p && q < len(events); q++ {
				if events[q] == received[i].event {
					next[q+1] = true
				}
			}
		}
		at = next
	}
	return at[len(events)]
}
