package freeswitch

import "github.com/holdline/holdline/transport/esl"

// A phone that registers at a proxy is in no list of FreeSWITCH. A queue calls it by a SIP address, for which
// FreeSWITCH looks up no registration.

// proxiedUser returns the tenant's user that a dial string calls by a SIP address; empty if there is none.
func (p *pbxModel) proxiedUser(contact string) string {
	user, domain := esl.AddressedUser(contact)
	if domain != p.domain {
		return ""
	}
	return user
}
