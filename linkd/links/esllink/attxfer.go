package esllink

import (
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/esl"
)

// The application att_xfer is the consultation of a phone's feature code, and that of release 0.13. It cannot
// alternate, and drops the held party if the phone hangs up before the answer.

// attXferCommand calls through a loopback into the tenant's dialplan, because att_xfer takes a dial string. The
// loopback must stay: if it left, FreeSWITCH would end the consultation.
func attXferCommand(phone *callgraph.Channel, d loopbackDial) (esl.Command, error) {
	if phone.IsHeld() {
		return esl.Command{}, graphlink.ErrWrongState
	}
	return esl.Execute(esl.ID(phone.ID), "att_xfer", esl.Phrase("%sloopback/%s/%s", d.variables.Word(), d.to.number, d.to.context)), nil
}

// attXferConference presses the application's key for a conference.
func attXferConference(phone *callgraph.Channel) esl.Command {
	return esl.API("uuid_recv_dtmf %s 0", esl.ID(phone.ID))
}
