package drill

import (
	"context"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/switchsim"
)

// The manual's router and other CSTA clients, on a cluster whose switch is a simulated Asterisk.
func TestExampleRouterAndRights(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three real processes")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	port, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	var o switchsim.Options
	o.AMI.Ports, o.Agents, o.Queues, o.RoutePoints, o.Manual, o.RouteWait = []net.Listener{port}, 2, 1, 1, 10, time.Minute
	sim, err := switchsim.New(o)
	check(err)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() { stop(); running.Wait() })
	running.Go(func() { _ = sim.Run(ctx) })
	dir := t.TempDir()
	own, err := fixture.AsteriskSettings(dir, "cti", "secret")
	check(err)
	cluster, err := newCluster(SceneOptions{
		Linkd: linkd, Dir: dir, Agents: 2, Serve: "any", Listeners: []string{"cti"},
		Settings: strings.Replace(own, "asterisk {\n", "asterisk {\nprompts = [\"welcome=hello\"]\nvariables = [\"TICKET\"]\n", 1),
		Extra: `client "supervisor" {
  addresses = ["127.0.0.11"]
  may       = ["monitor", "control", "record", "listen"]
  dns       = ["1901-1903"]
}`}, []string{port.Addr().String()})
	check(err)
	t.Cleanup(cluster.Stop)
	check(cluster.Start(ctx))
	node := cluster.Nodes[0].CSTA["cti"]
	do := func(m switchsim.Move) {
		t.Helper()
		_, err := sim.Do(m)
		check(err)
	}

	d, supervisor := newDesk(t, "127.0.0.12", node, "1901", "1904"), newDesk(t, "127.0.0.11", node, "1902")
	newExampleRouter(t, "-nodes", node, "-agents", "1901")
	do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "6000"})
	call := first(d.next("<DeliveredEvent", "<alertingDevice>1901", `name="TICKET">T+19005550001<`), "callID")
	do(switchsim.Move{Action: "answer", Device: "1901"})
	d.next("<EstablishedEvent", `name="TICKET">T+19005550001<`)

	record := connection("callToBeRecorded", call, "1901")
	listen := func(by string) string {
		return connection("activeCall", call, "1901") + "<deviceToJoin>" + by + "</deviceToJoin><participationType>silent</participationType>"
	}
	d.refused("securityViolation", "RecordMessage", record)
	d.refused("securityViolation", "Stop", connection("connection", call, "1901"))
	d.refused("securityViolation", "SingleStepConferenceCall", listen("1902"))
	supervisor.refused("privilegeViolationSpecifiedDevice", "SingleStepConferenceCall", listen("1904"))
	supervisor.refused("privilegeViolationSpecifiedDevice", "SetAgentState",
		"<device>1902</device><requestedAgentState>loggedOn</requestedAgentState><agentID>1904</agentID>")
	supervisor.do("RecordMessage", record)
	supervisor.do("SingleStepConferenceCall", listen("1902"))
	supervisor.next("<ConferencedEvent", "<addedParty>1902")

	d.do("MakeCall", "<callingDevice>1904</callingDevice><calledDirectoryNumber>tel:19-03</calledDirectoryNumber>")
	call = first(d.next("<DeliveredEvent", "<alertingDevice>1903"), "callID")
	do(switchsim.Move{Action: "answer", Device: "1903"})
	d.next("<EstablishedEvent", "<answeringDevice>1903")
	supervisor.refused("privilegeViolationSpecifiedDevice", "RecordMessage", connection("callToBeRecorded", call, "1903")) // 1904 would be overheard
}
