package amilink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// mayJoin reports whether this switch's agents may join a queue. Queue names are global in Asterisk, so
// on a PBX with tenants only the switch's ACD devices are its own.
func (p *picture) mayJoin(queue string) bool {
	dn := p.dn(queue)
	return dn != "" && p.kind(dn) == fsmpb.DeviceKind_ACD || !p.hasTenants()
}

// hasTenants reports whether another tenant uses the number of one of the switch's DNs, for a queue
// member or in the name of an endpoint.
func (p *picture) hasTenants() bool {
	isDN := func(name string) bool { return p.dn(name) != "" }
	for key, device := range p.members {
		if !isDN(device) && isDN(interfaceDevice(key.interf)) {
			return true
		}
	}
	for endpoint := range p.dial {
		if !isDN(endpoint) && slices.ContainsFunc(strings.FieldsFunc(endpoint, func(r rune) bool { return r < '0' || r > '9' }), isDN) {
			return true
		}
	}
	return false
}
