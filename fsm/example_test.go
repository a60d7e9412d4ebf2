package fsm_test

import (
	"fmt"
	"log"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/prototext"
)

// walk is a one-node stand-in for the Raft log and its leader.
type walk struct {
	machine        *fsm.Machine
	index, term    uint64
	link           string
	epoch, ordinal uint64
	cursor         fsm.Position
}

// commit applies one command, written in protobuf's text format.
func (w *walk) commit(format string, args ...any) uint64 {
	c := new(fsmpb.Command)
	if err := prototext.Unmarshal(fmt.Appendf(nil, format, args...), c); err != nil {
		log.Fatal(err)
	}
	w.index++
	results, err := w.machine.ApplyEntry(w.index, w.term, &fsmpb.Entry{TimeMs: int64(w.index), Commands: []*fsmpb.Command{c}})
	if err != nil || results[0].Err != nil {
		log.Fatal(c, err, results)
	}
	return results[0].ID
}

// fact commits the active link's next fact.
func (w *walk) fact(body string) {
	w.ordinal++
	w.commit(`fact {link: %q epoch: %d ordinal: %d %s}`, w.link, w.epoch, w.ordinal, body)
}

// lead starts a new leader's term: it claims a link and starts the monitors.
func (w *walk) lead(node, link string) {
	w.term++
	w.link, w.ordinal = link, 0
	w.epoch = w.commit(`claim_link {switch: "pbx" link: %q node: %q term: %d}`, link, node, w.term)
	w.fact(`monitor {device: "100" up: true}`)
	w.fact(`monitor {device: "200" up: true}`)
}

// show prints the new call events as "type call/device", and the live calls.
func (w *walk) show(title string) {
	fmt.Println(title)
	s := w.machine.View()
	err := s.Feed().After(w.cursor, func(r *fsm.Record) bool {
		if c := r.GetCall(); c.GetReconstructed() {
			fmt.Printf("  %s %d/%s (reconstructed)\n", c.Type, c.Call, c.Device)
		} else if c != nil {
			fmt.Printf("  %s %d/%s\n", c.Type, c.Call, c.Device)
		}
		return true
	})
	if err != nil {
		log.Fatal(err)
	}
	w.cursor = s.Feed().Last()
	for c := range s.Calls() {
		fmt.Printf("  call %d is %q on %s:", c.Id, c.Names[0].Call, c.Names[0].Link)
		for _, x := range c.Connections {
			fmt.Print(" ", x.Device, "=", x.State)
		}
		fmt.Println()
	}
}

// One call with a transfer and a failover. External party 555 calls agent 100, who transfers the
// call to 200. The leader dies while 200 is alerting, and 200 answers before the next leader is ready.
func Example() {
	w := &walk{machine: fsm.New()}
	w.commit(`bootstrap {cluster_id: "example" level: %d}`, fsm.MaxLevel)
	w.commit(`put_switch {switch {name: "pbx" settings {name: "monitor_all" value: "true"}}}`)
	w.commit(`put_link {link {name: "east" switch: "pbx"}}`)
	w.commit(`put_link {link {name: "west" switch: "pbx"}}`)
	w.commit(`put_devices {switch: "pbx" devices {id: "100"} devices {id: "200"}}`)
	w.lead("node1", "east")
	w.fact(`device_snapshot {device: "100" calls_known: true}`)
	w.fact(`device_snapshot {device: "200" calls_known: true}`)

	// Package links accepts each fact, and callmodel applies it. "via" is the monitor that received it.
	w.fact(`call {via: "100" type: DELIVERED subject {call: "a" device: "100"} calling {kind: DEVICE id: "555"}}`)
	w.fact(`call {via: "100" type: ESTABLISHED subject {call: "a" device: "100"}}`)
	w.show("100 answers")

	// Both monitors report the Delivered. The second is classified as a Copy, and emits nothing.
	w.fact(`call {via: "100" type: HELD subject {call: "a" device: "100"}}`)
	w.fact(`call {via: "100" type: ORIGINATED subject {call: "b" device: "100"} cause: "consultation"}`)
	w.fact(`call {via: "100" type: DELIVERED subject {call: "b" device: "200"}}`)
	w.fact(`call {via: "200" type: DELIVERED subject {call: "b" device: "200"}}`)
	w.show("100 consults 200")

	// The switch keeps the ID "a", so call 2 is retired into call 1.
	w.fact(`call {via: "100" type: TRANSFERRED subject {call: "a" device: "100"} secondary_old {call: "b" device: "100"}
		connections {old_connection {call: "a" device: "555"} new_connection {call: "a" device: "555"}}
		connections {old_connection {call: "b" device: "200"} new_connection {call: "a" device: "200"}}}`)
	w.show("100 transfers")

	// The other link has its own call IDs. The resync matches "77" with call 1 by its far party, and
	// reconstructs the event that was lost in the gap.
	w.lead("node2", "west")
	w.fact(`device_snapshot {device: "100" began: 2 calls_known: true}`)
	w.fact(`device_snapshot {device: "200" began: 2 calls_known: true calls {call: "77" state: CONNECTED far {kind: DEVICE id: "555"}}}`)
	w.show("failover")

	// No monitor could report the external party's exit, so the call ends with its last monitored party.
	w.fact(`call {via: "200" type: CONNECTION_CLEARED subject {call: "77" device: "200"}}`)
	w.show("200 hangs up")

	// Output:
	// 100 answers
	//   DELIVERED 1/100
	//   ESTABLISHED 1/100
	//   call 1 is "a" on east: 555=CONNECTED 100=CONNECTED
	// 100 consults 200
	//   HELD 1/100
	//   ORIGINATED 2/100
	//   DELIVERED 2/200
	//   call 1 is "a" on east: 555=CONNECTED 100=HOLD
	//   call 2 is "b" on east: 100=CONNECTED 200=ALERTING
	// 100 transfers
	//   TRANSFERRED 1/100
	//   call 1 is "a" on east: 555=CONNECTED 200=ALERTING
	// failover
	//   ESTABLISHED 1/200 (reconstructed)
	//   call 1 is "77" on west: 555=CONNECTED 200=CONNECTED
	// 200 hangs up
	//   CONNECTION_CLEARED 1/200
	//   CONNECTION_CLEARED 1/555 (reconstructed)
	//   CALL_CLEARED 1/
}
