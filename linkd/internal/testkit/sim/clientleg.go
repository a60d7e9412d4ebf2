package sim

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A further client is compared with the feed, not with the switch, so that its checks are the same
// whatever happened on the switch leg.

// commitTime is the "0.1 s or so" in which a position is committed while no node is slow or partitioned.
const commitTime = 250 * time.Millisecond

// together is the time within which two sessions of one name both resume from the older position.
const together = 10 * time.Second

// clientLeg is what a further client has received. Its host's mutex guards it.
type clientLeg struct {
	received map[string][]receipt // by device
	checked  map[string]int       // so many of these
	lost     uint64               // messagesLost at the last check
	twins    bool                 // at that check, an abandoned connection had left a second session of its name
}

// receipt is one event that a client has read.
type receipt struct {
	event   string
	conn    *hostConn
	number  int // on that connection, from 0
	arrived time.Time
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
		c.leg.received[device] = append(c.leg.received[device], receipt{eventKey(string(rootElement.FindSubmatch(event)[1])), conn, conn.events, conn.arrived})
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

// checkClients verifies the further clients' events of a settled episode. want is nil after the start.
func (w *world) checkClients(want *expectation) {
	for _, a := range w.attached {
		a.check(want)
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
		lost := c.Report().Lost
		c.host.locked(func() {
			twins := c.leg.twins
			c.leg.twins = sessions["client:"+c.Name()] > 1
			switch {
			case want == nil:
			case lost == c.leg.lost:
				w.compareClient(c, fresh, want, twins || c.leg.twins)
			case want.quorum && !switchGap && !w.o.Island && !c.listener.lossy && !c.mayLose && !twins:
				w.fail("%s received messagesLost although its events could be replayed", c.Name())
			}
			c.leg.lost = lost
			for device, all := range c.leg.received {
				c.leg.checked[device] = len(all)
			}
		})
	}
}

func (w *world) compareClient(c *extraClient, fresh map[string]int, want *expectation, twins bool) {
	repeatable := want.duplicates(twins)
	for _, device := range w.devices {
		events, received, from := w.feed.events[device], c.leg.received[device], c.leg.checked[device]
		start := len(events) - fresh[device]
		if c.listener.ber { // the client's bridge does not decode Play
			isPlay := func(event string) bool { return event == "PLAY" }
			start = len(slices.DeleteFunc(slices.Clone(events[:start]), isPlay))
			events = slices.DeleteFunc(slices.Clone(events), isPlay)
		}
		switch {
		case follows(events, start, received, from, repeatable):
			w.count(func(r *Result) { r.ClientEvents += fresh[device] })
		case follows(events, start, received, from, func(receipt) bool { return true }):
			w.fail("%s received more duplicates of %s than documented\n  feed:     %v\n  received: %v", c.Name(), device, events[start:], received[from:])
		default:
			w.fail("%s lost events of %s without messagesLost\n  feed:     %v\n  received: %v", c.Name(), device, events[start:], received[from:])
		}
	}
}

// duplicates returns the rule for the events that may be replayed after their connection has ended:
// those that the client had not confirmed. With a second session of its name, the replay may start
// where that one's would.
func (want *expectation) duplicates(twins bool) func(receipt) bool {
	slack := commitTime
	prompt := want.quorum && !slices.ContainsFunc(want.episode, func(f Fault) bool { return f.Kind != Crash && f.Kind != Restart && !kinds[f.Kind].harmless })
	if gap, _ := want.episode.allowedGap(); !want.quorum {
		slack = settleLimit
	} else if !prompt {
		slack += gap
	}
	slack += 2 * 3 * want.episode.slowestFollower() // see Episode.replay
	return func(r receipt) bool {
		if twins && r.conn.ended.Sub(r.arrived) < together+replayTime+slack {
			return true
		}
		return !slices.ContainsFunc(r.conn.responses, func(o response) bool { return o.events > r.number && r.conn.ended.Sub(o.at) >= slack })
	}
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
