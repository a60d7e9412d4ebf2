package freeswitch

import (
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The application att_xfer is the consultation of a phone's feature code. It cannot
// alternate, and drops the held party if the phone hangs up before the answer.

// attXferConference presses the application's key for a conference.
func attXferConference(phone *callgraph.Channel) esl.Command {
	return esl.API("uuid_recv_dtmf %s 0", esl.ID(phone.ID))
}
