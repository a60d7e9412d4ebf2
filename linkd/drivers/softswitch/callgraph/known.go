package callgraph

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Known returns the state's calls of a device.
type Known func(device string) []driver.Call

// knownCalls reads each device's calls once for a pass over the graph. A queue can have thousands.
type knownCalls struct {
	read    Known
	devices map[string]deviceCalls
}

// deviceCalls are the state's calls of one device.
type deviceCalls struct {
	parts []driver.Call
	first map[string]int // the index of the first part with each of the switch's call IDs
}

func (k Known) indexed() knownCalls {
	return knownCalls{read: k, devices: make(map[string]deviceCalls)}
}

func (k knownCalls) at(device string) deviceCalls {
	if d, ok := k.devices[device]; ok {
		return d
	}
	d := deviceCalls{parts: k.read(device), first: make(map[string]int)}
	for i, part := range slices.Backward(d.parts) {
		for _, id := range part.Tracking {
			d.first[id] = i
			d.first[strings.TrimRight(id, "'")] = i // see newCall
		}
	}
	delete(d.first, "")
	k.devices[device] = d
	return d
}

// find returns the first call that has one of some IDs, or nil.
func (d deviceCalls) find(ids []string) *driver.Call {
	first := len(d.parts)
	for _, id := range ids {
		if i, ok := d.first[id]; ok {
			first = min(first, i)
		}
	}
	if first == len(d.parts) {
		return nil
	}
	return &d.parts[first]
}
