package cstaserver

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestClientOfAnotherSwitchIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		limit := func(sw string) {
			client := &fsm.Client{Name: "east", Addresses: []string{tserver1}, Switches: []string{sw}}
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: client}}})
		}
		limit(testSwitch)
		n := start(t, cl, Options{}) // which serves strangers
		c := n.client(4)
		n.monitored(c, "1000")
		limit("other")
		c.closed()
		c = n.clientAt(tserver1, 4)
		c.send("0001", startMonitor("1000"))
		c.nextWith("securityViolation")
		c.closed()
		if got := n.counted("refused_total", "switches"); got < 2 {
			t.Errorf("%d refusals counted", got)
		}
	})
}
