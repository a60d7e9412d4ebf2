package freeswitch

import (
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// A channel can answer, or move to another party or call, while a request waits for its queries. The request
// therefore pins the channels that it has chosen, and is refused if one has moved before a command is written.

// position is where a channel is.
type position struct {
	call                       *callgraph.Call
	bridge, queue, application string
	talks                      bool
}

func positionOf(c *callgraph.Channel) position {
	if !c.InCall() {
		return position{}
	}
	return position{call: c.Call, bridge: c.Bridge, queue: c.Queue, application: c.App, talks: c.Talks()}
}

// pins are the positions of a request's channels, by ID.
type pins map[string]position

// pinned must be called with the event lock held. It ignores a channel that is nil.
func pinned(channels ...*callgraph.Channel) pins {
	all := make(pins)
	for _, c := range channels {
		if c != nil {
			all[c.ID] = positionOf(c)
		}
	}
	return all
}

// check returns the refusal for a channel that has moved. The caller must hold the event lock.
func (s pins) check(p *pbxModel) (err error) {
	for id, was := range s {
		switch now := positionOf(p.Channels[id]); {
		case now.call != was.call:
			return softswitch.ErrNoConnection
		case now != was:
			err = softswitch.ErrWrongState
		}
	}
	return err
}
