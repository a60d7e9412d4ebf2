package freeswitch

import (
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/esl"
)

// recoveredPeerWait is how long a call that has moved from another server waits for its other channels.
const recoveredPeerWait = 30 * time.Second

// SameServer reports whether another connection leads to the same FreeSWITCH process.
func (c *Conn) SameServer(other driver.Conn) (same, known bool) {
	o, ok := other.(*Conn)
	return ok && o.server.client.Core == c.server.client.Core, true
}

// ReadCallID implements softswitch.PBX.
func (c socket) ReadCallID(channel string) string {
	results, err := c.server.client.Do(c.Context(), esl.API("uuid_getvar %s sip_call_id", esl.ID(channel)))
	if err != nil || results[0].Err != nil {
		return ""
	}
	return strings.TrimPrefix(strings.TrimSpace(results[0].Text), "_undef_")
}

// takeRecovered continues the call of a channel that sofia recover has taken from another server.
func (p *pbxModel) takeRecovered(e esl.Event) {
	if !p.state.IsSeparateServer() || e[variable+"recovered"] != "true" {
		return
	}
	if id := e[channelID]; p.Channels[id] == nil && !p.HasEnded(id) && !hasEnded(e) {
		p.TakeRecovered(id, p.state, recoveredPeerWait)
	}
}
