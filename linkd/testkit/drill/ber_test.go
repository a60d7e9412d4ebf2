package drill

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// The first T-Server speaks XML and the second one BER. After each kill both must agree with the switch.
func TestBERAndXMLClientsThroughKills(t *testing.T) {
	short.Skip(t)
	if !soak() {
		t.Skip("takes minutes")
	}
	for name, o := range map[string]SceneOptions{
		"BER switch": {Relay: true, Rename: host.RenameSwapped, Tune: varied},
		"Asterisk":   {Protocol: Asterisk},
	} {
		t.Run(name, func(t *testing.T) {
			o.BER, o.Rate, o.Agents, o.Seed, o.Serve = true, 2, 10, 81, "any"
			s := newStage(t, o)
			if o.Relay {
				s.aligned()
			}
			for i := range 20 {
				s.killLeader(i)
				if err := sleep(s.ctx, alignTime); err != nil {
					t.Fatal(err)
				}
				if o.Relay {
					s.streamsEqual(fmt.Sprint("kill ", i+1))
				}
			}
			if o.Relay {
				s.secretsStayInMemory()
			}
		})
	}
}
