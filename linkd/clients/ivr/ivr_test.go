package ivr

import (
	"bufio"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
)

func TestWhichNodeIsActive(t *testing.T) {
	inCluster(t, func(r *rig) {
		ask := func(status int, want string) {
			t.Helper()
			r.want(balancer, "GET", "/active", "", status, want)
		}
		ask(200, `{"ok":true,"node":"n1","url":"http://n1:7700","failover":false,"step":"","why":""}`)
		r.leader = ""
		ask(503, `"node":"","url":"","failover":true,"step":"majority agreed","why":"the leader is lost`)
		r.leader = "n2" // though the log still says that n1 has the link
		ask(503, `"node":"","url":"","failover":true,"step":"elected","why":"n2 is the new leader`)
		r.term = r.log.NextTerm()
		r.claim("n2")
		ask(503, `"node":"","url":"","failover":true,"step":"link claimed"`)
		r.ready() // while every device is still to be compared
		ask(503, `{"ok":false,"node":"n2","url":"http://n2:7700","failover":false,"step":"","why":"n2 is the active node, and n1 is a standby"}`)

		t.Log("the same node leads again, and knows its steps better than the log")
		r.leader = "n1"
		r.term = r.log.NextTerm()
		r.trace = failover.Trace{Term: 3, Marks: []failover.Mark{{Step: failover.Elected}, {Step: failover.Chosen, Switch: "pbx"}, {Step: failover.Claimed, Switch: "other"}}}
		ask(503, `"failover":true,"step":"link chosen"`)
		r.claim("n1")
		r.ready()
		r.trace.Marks = append(r.trace.Marks, failover.Mark{Step: failover.Normal, Switch: "pbx"}, failover.Mark{Step: failover.Verified, Switch: "pbx"})
		ask(200, `"failover":false`)

		t.Log("the link is lost; after the time that its calls linger that is no failover any more")
		r.put(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "a", Epoch: r.epoch, Reason: "reset"}}})
		ask(503, `"failover":true,"step":"link lost","why":"the link to switch pbx is lost, and another link is taking over: reset"`)
		r.after(30*time.Second + time.Millisecond) // the default linger
		ask(503, `"failover":false,"step":"","why":"no link to switch pbx is up: reset"`)
	})
}

func TestWhoMayAsk(t *testing.T) {
	inCluster(t, func(r *rig) {
		r.want(stranger, "GET", "/active", "", 403, `linkctl client add`)
		r.want(balancer, "POST", "/agent/2000", "ready", 403, `balancer may not control`)
		r.want(ivr, "GET", "/available/7000", "", 403, `not among the DNs of ivr`)
		r.want(ivr, "POST", "/agent/2001", "ready", 403, `owner_clients`)
		r.want(balancer, "GET", "/available/7000", "", 404, `no DN 7000`)
		r.want(balancer, "GET", "/", "", 404, `GET /active`)
		r.cutOff.Store(true) // and may not even know its clients
		for _, path := range []string{"/active", "/available/1000"} {
			r.want(stranger, "GET", path, "", 503, `{"ok":false,"why":"n1 is partitioned`)
		}
		r.cutOff.Store(false)
		r.server.o.Strangers = "serve"
		r.want(stranger, "GET", "/active", "", 200, `"ok":true`)
	})
}

func TestWhatCanTakeACaller(t *testing.T) {
	inCluster(t, func(r *rig) {
		ask := func(dn string, status int, want string) {
			t.Helper()
			r.want(balancer, "GET", "/available/"+dn, "", status, want)
		}
		ask("1000", 200, `{"ok":true,"served":true,"in_service":true,"agent":"","answers":"","why":""}`)
		ask("2000", 503, `"in_service":false,"agent":"","answers":"","why":"no agent or client is signed on to 2000"`)
		ask("3000", 503, `no phone is registered for 3000`)
		ask("sip:1000@phone;transport=tcp", 200, `"answers":"yes"`)
		ask("sip:alice@phone", 200, `"answers":"yes"`)
		ask("sip:bob@phone", 404, `no DN bob`)
		ask("sip:1000@dead", 503, `"served":true,"in_service":true,"agent":"","answers":"no","why":"sip:1000@dead cannot take a call: no answer within 2s"`)
		r.leader = ""
		ask("sip:1000@phone", 503, `"served":false,"in_service":true,"agent":"","answers":"yes","why":"the leader is lost`)
		r.leader = "n1"
		r.server.d.Phones = nil
		ask("sip:1000@dead", 200, `"answers":"off"`)
		r.put(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.member.View().Term(), Lost: []string{"n1", "n2"}}}})
		r.put(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000", Site: "east"}}}}})
		ask("1000", 503, `1000 is at site east, which is partitioned`)
	})
}

// service is what the cluster has of a DN.
func (r *rig) service(dn string) string {
	d, _ := r.member.View().Device("pbx", dn)
	if len(d.Agents) > 0 {
		return d.Service.String() + " " + wordOf(d.Agents[0].State)
	}
	return d.Service.String()
}

func (r *rig) wantService(want string) {
	r.Helper()
	if got := r.service("2000"); got != want {
		r.Errorf("2000 is %s, want %s", got, want)
	}
}

func TestAnAgentsChannel(t *testing.T) {
	inCluster(t, func(r *rig) {
		r.want(ivr, "POST", "/agent/1000", "ready", 409, `service_from`)
		r.want(ivr, "POST", "/agent/2000", "free", 400, `ready, notready or loggedoff`)
		r.want(ivr, "PUT", "/agent/2000", "ready", 409, `sign on`)

		answer, hangUp := r.open(ivr, "POST", "/agent/2000?agent=4711", "ready\n")
		lines := bufio.NewScanner(answer.Body)
		next := func(want string) {
			t.Helper()
			if !lines.Scan() || lines.Text() != want {
				t.Errorf("the channel says %s, want %s", lines.Text(), want)
			}
		}
		const ready = `{"ok":true,"served":true,"in_service":true,"agent":"ready","answers":"","why":""}`
		next(ready)
		r.want(ivr, "PUT", "/agent/2000?agent=4711", "notready", 200, `{"ok":true,"agent":"notready"}`)
		next(`{"ok":true,"served":true,"in_service":true,"agent":"notready","answers":"","why":""}`)
		r.want(ivr, "PUT", "/agent/2000?agent=4711", "ready", 200, `"ready"`)
		next(ready)
		for began := time.Now(); time.Since(began) < 3*life; { // longer than any timeout of the server
			next(ready)
		}
		r.wantService("IN_SERVICE ready")

		t.Log("it opens another channel, as if the first one's node were dead")
		r.put(&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{
			{Switch: "pbx", Device: "2000", By: channels + "at a dead node", Site: "east", LifeMs: life.Milliseconds(), From: fsmpb.ServiceFrom_FROM_CLIENT}}}}})
		_, hangUpLast := r.open(ivr, "POST", "/agent/2000?agent=4711", "ready")
		for last := ""; ; last = lines.Text() {
			if !lines.Scan() {
				if want := `{"ok":false,"why":"this channel has ended: another one was opened for 2000`; !strings.HasPrefix(last, want) {
					t.Errorf("the first channel ended with %s, want %s", last, want)
				}
				break
			}
		}
		hangUp()
		r.after(look)
		r.wantService("IN_SERVICE ready")

		t.Log("the agent is gone: its DN is out of service at once, and nobody logs it off")
		hangUpLast()
		r.after(look + 100*time.Millisecond)
		r.wantService("SERVICE_OUT ready")
		r.want(ivr, "PUT", "/agent/2000", "loggedoff", 200, `"loggedoff"`)
		r.wantService("SERVICE_OUT")
	})
}

// An agent whose node stops, or is cut off, has time to find another one; one that may not any
// more has none.
func TestAChannelEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*rig)
		says string
		then string
	}{
		"the node stops": {func(r *rig) { r.stop() }, "the node is shutting down: open the channel on another node", "IN_SERVICE ready"},
		"it is cut off":  {func(r *rig) { r.cutOff.Store(true) }, "n1 is partitioned", "IN_SERVICE ready"},
		"others are the cluster's clients now": {func(r *rig) {
			r.put(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "other", Addresses: []string{"10.0.0.2"}}}}})
		}, "unknown client 10.0.0.1", "SERVICE_OUT ready"},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(r *rig) {
				answer, hangUp := r.open(ivr, "POST", "/agent/2000", "ready")
				defer hangUp()
				lines := bufio.NewScanner(answer.Body)
				lines.Scan()
				c.end(r)
				last := ""
				for lines.Scan() {
					last = lines.Text()
				}
				if !strings.HasPrefix(last, `{"ok":false,"why":"`+c.says) {
					t.Errorf("the channel ended with %s, want %s", last, c.says)
				}
				r.after(time.Second)
				r.wantService(c.then)
				r.after(life)
				r.wantService("SERVICE_OUT ready")
			})
		})
	}
}
