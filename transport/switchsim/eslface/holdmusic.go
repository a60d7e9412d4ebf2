package eslface

import "strings"

// holdMusic is the playback by which a request holds a channel's peer. FreeSWITCH does not count it as a hold.
type holdMusic struct {
	listener *channel
	isBroken bool // uuid_break is ending it
}

// holdsByMusic reports whether a channel, which may be nil, has such a hold.
func (x *channel) holdsByMusic() bool {
	return x != nil && x.state == "HELD" && x.music != nil && x.music.listener == x.peer
}

// holdByMusic is the application playback, alone or in an inline dialplan. The simulator knows it only as the music
// of a hold. The holder's silence has no event that a link reads.
func (t *tenant) holdByMusic(c *call, x *channel, file string) error {
	holder := x.peer
	if holder == nil || holder.state != "ACTIVE" || !strings.Contains(file, "holdline_held_by="+holder.id) {
		return errFailed
	}
	holder.music = &holdMusic{listener: x}
	err := t.m.Phones.Hold(t.m.Calls.Live(c.id), holder.device)
	if err != nil {
		holder.music = nil
	}
	return err
}

// breakMusic is uuid_break.
func (t *tenant) breakMusic(c *call, x *channel, _ []string) error {
	if !x.peer.holdsByMusic() {
		return nil
	}
	x.peer.music.isBroken = true
	return t.m.Phones.Retrieve(t.m.Calls.Live(c.id), x.peer.device)
}
