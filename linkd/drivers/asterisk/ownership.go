package asterisk

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// ownership decides which discovered devices can become DNs without a review. A DN shows its calls to the
// switch's clients, and a station may transfer to any number. So neither another tenant's device nor a trunk may.
type ownership struct {
	rows     inventory.Lists
	contexts map[string]string // see Lists.Contexts
	context  string            // the switch's

	isStation, isForeign func(name string) bool // it is this switch's station; it is another switch's DN
	isForeignContext     func(context string) bool
	hasNeighbours        bool
}

func newOwnership(l *driver.Link, own *Settings, rows inventory.Lists) ownership {
	names := directoryOf(l.State, own)
	hasNeighbours := names.Scope.ServerSharedWith() != ""
	return ownership{
		rows: rows, contexts: rows.Contexts(), context: own.Context, hasNeighbours: hasNeighbours,
		isStation: func(name string) bool {
			return softswitch.ProvisionedDN(l, name) != "" && names.Kind(name) == fsmpb.DeviceKind_STATION
		},
		isForeign: func(name string) bool { return names.Owner(name) == callgraph.ForeignSide },
		isForeignContext: func(context string) bool {
			side := names.Neighbours.OfContext(context)
			if context == own.Context {
				return hasNeighbours && side != callgraph.OwnSide
			}
			return side == callgraph.ForeignSide
		},
	}
}

// contextUse has the contexts of the existing DNs.
type contextUse struct {
	own, foreign map[string]bool // of this switch's stations, and of other switches' DNs
	hints        map[string]bool // of the hints of this switch's stations
}

func (o ownership) contextUse(devices []inventory.Device) contextUse {
	use := contextUse{own: map[string]bool{o.context: true}, foreign: make(map[string]bool), hints: make(map[string]bool)}
	for endpoint, context := range o.contexts {
		switch {
		case context == "":
		case o.isStation(endpoint):
			use.own[context] = true
		case o.isForeign(endpoint), o.isForeignContext(context):
			use.foreign[context] = true
		}
	}
	for _, d := range devices {
		if d.Context != "" && o.isStation(d.Number) {
			use.hints[d.Context] = true
		}
	}
	if !o.isForeignContext(o.context) {
		use.hints[o.context] = true
	}
	return use
}

// doubts returns driver.Inventory.Doubts. unassigned is the result of Lists.UnassignedQueues.
func (o ownership) doubts(devices []inventory.Device, unassigned []string) map[string]string {
	doubts, use := make(map[string]string), o.contextUse(devices)
	phones := make(map[string]bool) // whether each is the switch's, by endpoint
	for _, d := range devices {
		if d.Kind != "station" {
			continue
		}
		for _, endpoint := range o.endpointsOf(d) {
			reason, isOwn := o.judgePhone(endpoint, d.Context, use)
			phones[endpoint] = isOwn
			if !isOwn {
				doubts[d.Number] = reason
			}
		}
	}
	own, others := o.queuesByMembers(phones, use)
	for _, d := range devices {
		switch queue := d.Number; {
		case d.Kind != "acd":
		case o.isForeign(queue):
			doubts[queue] = ""
		case others[queue] && (o.hasNeighbours || !own[queue]):
			doubts[queue] = "it has a member that may be another tenant's"
		case own[queue]:
		case o.hasNeighbours, slices.Contains(unassigned, queue):
			doubts[queue] = "no member shows its tenant"
		}
	}
	return doubts
}

// endpointsOf returns a phone's endpoints that have a context, or else those that its hint names.
func (o ownership) endpointsOf(d inventory.Device) []string {
	names := append([]string{d.Number}, d.Aliases...)
	names = slices.DeleteFunc(names, func(name string) bool { return o.contexts[name] == "" })
	switch {
	case len(names) > 0:
		return names
	case len(d.Aliases) > 0:
		return d.Aliases
	}
	return []string{d.Number}
}

// judgePhone applies the first rule that fits an endpoint with a hint in a context, which may be empty.
func (o ownership) judgePhone(endpoint, hint string, use contextUse) (reason string, isOwn bool) {
	context, isPJSIP := o.contexts[endpoint]
	switch {
	case o.isStation(endpoint):
		return "", true
	case o.isForeign(endpoint), use.foreign[context] && !use.own[context]:
		return "", false
	case isPJSIP && context == "": // it has been deleted, and its hint or its state remains
		return "", false
	case use.foreign[context]:
		return "another switch uses its context " + context + " too", false
	case use.own[context]:
		return "", true
	case use.hints[hint] && (hint == o.context || !o.hasNeighbours):
		return "", true
	case context == "":
		return "its context is unknown, so it may be a trunk or another tenant's phone", false
	}
	return "no DN dials in its context " + context + ", so it may be a trunk or another tenant's phone", false
}

// queuesByMembers returns the queues with a member of this switch, and those with a doubtful or foreign one.
func (o ownership) queuesByMembers(phones map[string]bool, use contextUse) (own, others map[string]bool) {
	own, others = make(map[string]bool), make(map[string]bool)
	for _, m := range o.rows {
		if m.Event() != "QueueMember" {
			continue
		}
		for _, interf := range []string{m.Get("Location"), m.Get("StateInterface")} {
			endpoint, contexts := interfaceEndpoint(interf), memberContexts(interf)
			isOwn, isJudged := phones[endpoint]
			switch {
			case isOwn, o.isStation(endpoint):
				own[m.Get("Queue")] = true
			case isJudged, o.isForeign(endpoint), slices.ContainsFunc(contexts, o.isForeignContext):
				others[m.Get("Queue")] = true
			case len(contexts) > 0 && use.own[contexts[0]] && !use.foreign[contexts[0]]:
				own[m.Get("Queue")] = true
			}
		}
	}
	return own, others
}
