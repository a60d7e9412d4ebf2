package cstaserver

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestGroupsHoldWithAndWithoutTheRelay(t *testing.T) {
	const on, off = "<requestedAgentState>loggedOn</requestedAgentState>", "<requestedAgentState>loggedOff</requestedAgentState>"
	for _, relayed := range []bool{false, true} {
		for body, allowed := range map[string]bool{
			on + "<group>7000</group>":                    true,
			on + "<group>7001</group>":                    false,
			off + "<group>7001</group>":                   true,
			on + "<group>7000</group><group>7001</group>": false,
			on + "<group>7001</group><group>7000</group>": false,
			on + off + "<group>7001</group>":              false,
			off + on + "<group>7001</group>":              false,
		} {
			synctest.Test(t, func(t *testing.T) {
				var cl *cluster
				if relayed {
					cl = relayedCluster(t, "1000")
				} else {
					cl = newCluster(t, "1000")
				}
				cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "desk", Addresses: []string{tserver1}, Groups: []string{"7000"}}}}})
				c := start(t, cl, Options{}).clientAt(tserver1, 6)
				c.send("0001", "<SetAgentState><device>1000</device>"+body+"</SetAgentState>")
				synctest.Wait()
				switch intents := slices.Collect(cl.View().Intents()); {
				case len(intents) == 0:
					if f := c.next(); allowed || !strings.Contains(f.xml, "<CSTAErrorCode") {
						t.Errorf("%s: %v", body, f)
					}
				case allowed:
				case intents[0].Request.Relay != nil, intents[0].Request.Group == "7001" && intents[0].Request.Option != "loggedOff":
					t.Errorf("%s goes to the switch as %v", body, intents[0].Request)
				}
			})
		}
	}
}
