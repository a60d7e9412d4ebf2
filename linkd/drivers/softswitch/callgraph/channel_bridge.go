package callgraph

// bridging is a channel's seat in a bridge. bridge.go and room.go have the operations.
type bridging struct {
	Bridge      string     // the bridge's ID; empty if it is in none, or in a holding bridge
	bridgeKind  BridgeKind // TalkBridge or RoomBridge
	place       int        // orders the channels of a bridge
	seat        seat
	attendance  attendance
	departure   departure
	counterpart *Channel // while a transfer's event is awaited: a channel of the call that it is to meet
	Peers       int64    // how many channels it has been bridged to; 2 if that is not known
}

// seat is a phone's function in a conference room.
type seat uint8

const (
	ordinarySeat seat = iota
	hostSeat          // it was there before the customer, who is the only external party
)

type attendance uint8

const (
	attending attendance = iota
	idle                 // it waits in a room for the next party, and has no connection
)

// departure is the way in which a channel has left its last bridge.
type departure uint8

const (
	leftNoPeer departure = iota // it was the last, left several parties, or has left no bridge
	leftPeer                    // exactly one other channel was still there
)

// InRoom reports whether the channel's bridge is a conference room.
func (b *bridging) InRoom() bool { return b.bridgeKind == RoomBridge }

func (b *bridging) isIdle() bool { return b.attendance == idle }

// vacate gives up the seat. An idle phone stays idle until it calls or answers.
func (b *bridging) vacate() {
	b.Bridge, b.bridgeKind = "", TalkBridge
	b.place, b.seat = 0, ordinarySeat
}
