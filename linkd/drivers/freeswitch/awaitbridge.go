package freeswitch

import (
	"slices"
	"strconv"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// otherType is the role of a channel's last peer: originator or originatee.
const otherType = "Other-Type"

var dumpHeaders = esl.NewHeaders(slices.Concat([]string{channelID, "Call-Direction", "Channel-Call-State", bridgedAt, scoped + heldBy},
	[]string{"Caller-Caller-ID-Number", "Caller-Caller-ID-Name", "Caller-Orig-Caller-ID-Name", destination, otherType},
	variables(rights...),
	variables(bowsOut, bowOutHook, heldHangup, followsTransfer, dialplanHangupHook, callLimit, callDirection, effectiveName, leads, consultsBy, holdMusic, temporaryMusic,
		"bridge_uuid bridge_to bridge_channel signal_bridge_to cc_agent cc_agent_type cc_queue soft_holding_uuid current_application current_application_data"))...)

// dump returns the headers of a channel that requests need; none if it has ended.
func (r *request) dump(id string) (esl.Event, error) {
	text, err := r.query(esl.API("uuid_dump %s", esl.ID(id)))
	return dumpHeaders.Parse([]byte(text)), err
}

// The wait for a bridge that follows an answer.
const (
	bridgeWait  = 800 * time.Millisecond
	mediaWait   = 2 * time.Second // for the re-INVITEs that end bypass_media
	bridgePause = 25 * time.Millisecond
	// bridgeStart covers its first 11 frames. A party that is held before them gets no music until the
	// hold has ended, and then hears nothing else.
	bridgeStart = 400 * time.Millisecond
	bridgedAt   = "Caller-Channel-Bridged-Time"
)

// isBridgedTo reports whether a dump's channel is in a running bridge with a peer.
func isBridgedTo(dump esl.Event, peer string) bool {
	at, _ := strconv.ParseInt(dump[bridgedAt], 10, 64) // anything else is long ago
	return dump[variable+"bridge_uuid"] == peer && dump[bridgedAt] != "0" && dump.Time().Sub(time.UnixMicro(at)).Abs() >= bridgeStart
}

// awaitBridge returns the dump of the request's connected channel once FreeSWITCH has bridged it, or has
// had the time to. Established is reported at the answer, a moment before that.
func (r *request) awaitBridge() (dump esl.Event, err error) {
	for began := time.Now(); time.Since(began) < bridgeWait; {
		var id, peer string
		if err := r.withModel(func(p *pbxModel) error {
			c, err := r.phone(p)
			if err == nil && mayBeBridged(c) {
				id, peer = c.ID, p.nextTo(c).ID
			}
			return err
		}); err != nil || id == "" {
			return nil, err
		}
		dump, err = r.dump(id)
		if err != nil || len(dump) == 0 || isBridgedTo(dump, peer) || bypassPeer(dump) != "" {
			return dump, err
		}
		r.Sleep(bridgePause)
	}
	return dump, nil
}

// awaitPeer is awaitBridge for a request whose commands name the phone's peer.
func (r *request) awaitPeer() (esl.Event, error) {
	dump, err := r.awaitBridge()
	if err != nil {
		return nil, err
	}
	mayHaveLeft, err := r.keepLoopback(dump)
	if err != nil || !mayHaveLeft {
		return dump, err
	}
	return r.awaitBridge()
}

// mayBeBridged reports whether a channel has a bridge or may get one, as the last two in a conference do.
func mayBeBridged(c *callgraph.Channel) bool {
	return c.App == "" && (!c.InRoom() || len(c.Call.Talking(c.Device)) == 1)
}

// nextTo returns the channel that c is bridged to or dials, or else c.
func (p *pbxModel) nextTo(c *callgraph.Channel) *callgraph.Channel {
	if peer := p.peer(c); peer != nil {
		return peer
	}
	for _, x := range c.Call.Members() {
		if x.Dialler == c {
			return x
		}
	}
	return c
}

// bypassPeer returns the channel with which a dump's exchanges media directly; empty if there is none.
func bypassPeer(dump esl.Event) string { return dump[variable+"signal_bridge_to"] }

// awaitMedia is awaitPeer, and ends bypass_media. With that, a channel's transfer would hang up its peer.
func (r *request) awaitMedia() (esl.Event, error) {
	dump, err := r.awaitPeer()
	if err != nil || bypassPeer(dump) == "" {
		return dump, err
	}
	err = r.write(false, esl.Background(esl.ID(r.jobID()), "uuid_media %s", esl.ID(bypassPeer(dump))))
	for began := time.Now(); err == nil && bypassPeer(dump) != ""; {
		if time.Since(began) > mediaWait {
			return nil, softswitch.ErrWrongState
		}
		r.Sleep(bridgeStart)
		dump, err = r.awaitBridge()
	}
	return dump, err
}
