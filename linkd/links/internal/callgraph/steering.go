package callgraph

// levelSteeredBridges is the feature level from which every node can follow the bridges and rooms that a
// driver makes for consultations and transfers.
const levelSteeredBridges = 14

// SteersBridges reports whether a driver may make them.
func (d Directory) SteersBridges() bool { return d.at(levelSteeredBridges) }

// Gather moves channels of one call into a room together. Entering one by one, each would leave that call.
func (g *Graph) Gather(room string, members []*Channel) {
	for _, c := range members {
		g.changed.channel(c)
		g.addToBridge(c, room)
	}
	for _, c := range members {
		g.EnterBridge(c, Bridge{ID: room, Kind: RoomBridge})
	}
}
