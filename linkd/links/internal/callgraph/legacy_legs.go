package callgraph

import "slices"

// ExternalChannels returns the channels whose dialogs a call has below fsm.LevelTrunkJoins.
func (g *Graph) ExternalChannels(call string) []*Channel {
	c := g.Calls[call]
	if !c.hasRecord() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Channels), func(x *Channel) bool { return !x.isExternal() || x.IsForeign() || c.Part(x.Device) == nil })
}
