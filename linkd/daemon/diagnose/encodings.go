package diagnose

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// encodings reports the CSTA clients whose listeners have another encoding or framing.
func (d *Checks) encodings() (out []*apipb.Finding) {
	for _, m := range d.Activity.Mismatches() {
		for _, l := range d.running().Listeners {
			if l.Name == m.Listener && !suits(&l, m.Needs) {
				out = append(out, encodingFinding(m))
			}
		}
	}
	return out
}

func suits(l *cstaserver.Options, e activity.Encoding) bool {
	if l.Encoding != relay.BER {
		return e.Name == relay.XML
	}
	return e.Framing == string(cmp.Or(l.Framing, cstaber.FramingLength))
}

// encodingFinding is only a note for a guess or an unknown peer, either of which may be a port check.
func encodingFinding(m activity.Mismatch) *apipb.Finding {
	change := fmt.Sprintf("set encoding = %q and framing = %q", m.Needs.Name, m.Needs.Framing)
	if m.Needs.Name == relay.XML {
		change = "remove encoding and framing"
	}
	remedy := fmt.Sprintf("%s in csta_listener %q on each node, and run linkd reload; if other clients use that listener, add a second one instead", change, m.Listener)
	if m.Needs.Guessed {
		return finding.ClientEncoding.New(finding.OK, m.Client.Name, remedy,
			"receives no association request from %s on listener %s: its encoding may be XML", m.Client.Name, m.Listener)
	}
	health := finding.OK
	if m.Client.Configured {
		health = finding.Degraded
	}
	return finding.ClientEncoding.New(health, m.Client.Name, remedy,
		"cannot read %s on listener %s: it sends %s, with another encoding or framing than the listener's", m.Client.Name, m.Listener, strings.ToUpper(m.Needs.Name))
}
