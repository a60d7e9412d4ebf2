package asterisk

import (
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// mailboxPrefixes precede an extension's number in FreePBX's direct routes to its mailbox.
var mailboxPrefixes = []string{"vmu", "vmb", "vms", "vmi", "*"}

// noteExtension takes the extension at which a channel runs the dialplan. A call that goes straight to a
// mailbox has no dial, so nothing else shows whom it was for.
func (p *pbxModel) noteExtension(c *callgraph.Channel, m *ami.Message) {
	if c.Bridge != "" || !c.Talks() && !c.IsSecondHalf() {
		return
	}
	exten := m.Get("Exten")
	for _, prefix := range mailboxPrefixes {
		exten = strings.TrimPrefix(exten, prefix)
	}
	p.AddressTo(c, exten)
}

// voicemailEnded takes the status of the VoiceMail application. FAILED means that the caller has hung up
// without a message, or else that no mailbox has taken the call.
func (p *pbxModel) voicemailEnded(c *callgraph.Channel, status string) {
	if status != "FAILED" || c.IsHangingUp() {
		p.Voicemail(c)
	}
}
