package callgraph

import "slices"

// Indexes keep the cost of an event or a device snapshot independent of the number of calls. They are
// derived from the channels and calls, and are not replicated. Indexed fields change only in this file.
type indexes struct {
	byEndpoint index[*Channel]
	byQueue    index[*Channel]
	byParty    index[*Call] // by the device of each connection
	bySpace    index[*Call] // of parked calls

	consulted map[*Channel]bool // includes every channel that consults or may be recalled
	arrivals  map[*Channel]bool // the channels that have a counterpart
}

// index lists objects by a name, in no order. It omits the empty name.
type index[T comparable] map[string][]T

func (x index[T]) add(name string, object T) {
	if name != "" {
		x[name] = append(x[name], object)
	}
}

func (x index[T]) remove(name string, object T) {
	list := x[name]
	switch i := slices.Index(list, object); {
	case i < 0:
	case len(list) == 1:
		delete(x, name)
	default:
		x[name] = slices.Delete(list, i, i+1)
	}
}

// reindex builds the indexes, after channels and calls were restored or taken from another graph.
func (g *Graph) reindex() {
	g.indexes = indexes{
		byEndpoint: make(index[*Channel]), byQueue: make(index[*Channel]), byParty: make(index[*Call]), bySpace: make(index[*Call]),
		consulted: make(map[*Channel]bool), arrivals: make(map[*Channel]bool),
	}
	for _, c := range g.Channels {
		g.byEndpoint.add(c.Endpoint, c)
		g.byQueue.add(c.Queue, c)
		if c.counterpart != nil {
			g.arrivals[c] = true
		}
		if c.IsConsulting() || c.recalls != "" {
			g.consulted[c] = true
		}
	}
	for _, c := range g.Calls {
		g.bySpace.add(c.parked, c)
		for _, x := range c.Parts {
			g.byParty.add(x.Device, c)
		}
	}
}

// ChannelsOf returns the channels of a phone or trunk. The list is valid until the graph changes.
func (g *Graph) ChannelsOf(endpoint string) []*Channel { return g.byEndpoint[endpoint] }

// QueuedAt returns the channels in a queue or at a route point. The list is valid until the graph changes.
func (g *Graph) QueuedAt(device string) []*Channel { return g.byQueue[device] }

func (g *Graph) addChannel(c *Channel) {
	g.Channels[c.ID] = c
	g.byEndpoint.add(c.Endpoint, c)
}

func (g *Graph) removeChannel(c *Channel) {
	delete(g.Channels, c.ID)
	delete(g.Taps, c.ID)
	delete(g.consulted, c)
	delete(g.arrivals, c)
	g.byEndpoint.remove(c.Endpoint, c)
	g.byQueue.remove(c.Queue, c)
}

func (g *Graph) setQueue(c *Channel, device string) {
	g.byQueue.remove(c.Queue, c)
	c.Queue = device
	if g.Channels[c.ID] == c {
		g.byQueue.add(device, c)
	}
}

func (g *Graph) startConsulting(c *Channel) {
	c.consultation = inSecondCall
	if g.Channels[c.ID] == c {
		g.consulted[c] = true
	}
}

func (g *Graph) setCounterpart(c, counterpart *Channel) {
	c.counterpart = counterpart
	g.changed.channel(c)
	if counterpart == nil {
		delete(g.arrivals, c)
	} else {
		g.arrivals[c] = true
	}
}

// removeCall takes a call out of the graph. It keeps its connections, so that their end can be reported.
func (g *Graph) removeCall(c *Call) {
	delete(g.Calls, c.Name)
	g.bySpace.remove(c.parked, c)
	for _, x := range c.Parts {
		g.byParty.remove(x.Device, c)
	}
}

func (g *Graph) setParked(c *Call, space string) {
	g.bySpace.remove(c.parked, c)
	c.parked = space
	g.indexCall(g.bySpace, space, c)
}

func (g *Graph) addPart(c *Call, x *Part) {
	c.Parts = append(c.Parts, x)
	g.indexCall(g.byParty, x.Device, c)
}

func (g *Graph) renamePart(c *Call, x *Part, device string) {
	g.byParty.remove(x.Device, c)
	x.Device = device
	g.indexCall(g.byParty, device, c)
}

func (g *Graph) removeParts(c *Call, leaves func(*Part) bool) {
	for _, x := range c.Parts {
		if leaves(x) {
			g.byParty.remove(x.Device, c)
		}
	}
	c.Parts = slices.DeleteFunc(c.Parts, leaves)
}

// indexCall adds a call to an index, unless it has ended.
func (g *Graph) indexCall(x index[*Call], name string, c *Call) {
	if g.Calls[c.Name] == c {
		x.add(name, c)
	}
}
