package callgraph

// levelSteeredBridges is the feature level from which every node can follow the bridges and rooms that a
// driver makes for consultations and transfers.
const levelSteeredBridges = 14

// SteersBridges reports whether a driver may make them.
func (d Directory) SteersBridges() bool { return d.at(levelSteeredBridges) }

// levelDirectTransfers is the feature level from which a driver's transfers do without a local pair of channels,
// or let it leave.
const levelDirectTransfers = 15

// TransfersDirectly reports whether they may.
func (d Directory) TransfersDirectly() bool { return d.at(levelDirectTransfers) }

// levelCancelledConsultations is the feature level from which a consultation ends by itself when its channel
// returns to the held call. Below it, the consultation can count as merged into that call.
const levelCancelledConsultations = 15

// levelMusicHolds is the feature level from which every node can follow and end a hold that is only music.
const levelMusicHolds = 17

// HoldsByMusic reports whether a driver may hold a call in that way.
func (d Directory) HoldsByMusic() bool { return d.at(levelMusicHolds) }

// Gather moves channels of one call into a room together. Entering one by one, each would leave that call.
func (g *Graph) Gather(room string, members []*Channel) {
	for _, c := range members {
		g.changed.channel(c)
		g.addToBridge(c, room)
	}
	for _, c := range members {
		g.EnterBridge(c, Bridge{ID: room, Kind: RoomBridge}, false)
	}
}
