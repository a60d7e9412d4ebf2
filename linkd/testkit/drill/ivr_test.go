package drill

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/clients/ivr"
	"github.com/holdline/holdline/transport/switchsim"
)

// anIVR has the URLs of all nodes, and takes the next one on a time-out.
type anIVR struct {
	*stage
	quick http.Client // gives a node a second
	at    sync.Map    // the node at which a DN's channel is open
}

// ask asks one node after the other, until one says yes.
func (i *anIVR) ask(question string, answer any) *Process {
	i.t.Helper()
	limit, cancel := context.WithTimeout(i.ctx, startLimit)
	defer cancel()
	for {
		for _, n := range i.Cluster.Nodes {
			r, err := i.quick.Get("http://" + n.IVR + question)
			if err != nil {
				continue
			}
			err = json.NewDecoder(r.Body).Decode(answer)
			r.Body.Close()
			if err == nil && r.StatusCode == http.StatusOK {
				return n
			}
		}
		if err := sleep(limit, 10*time.Millisecond); err != nil {
			i.t.Fatalf("%s: no node says yes; the last one says %+v", question, answer)
		}
	}
}

// port is an IVR's port: it keeps a channel open for its DN, at whichever node it finds.
func (i *anIVR) port(dn string) (hangUp func()) {
	ctx, cancel := context.WithCancel(i.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for at := 0; ctx.Err() == nil; at++ {
			n := i.Cluster.Nodes[at%len(i.Cluster.Nodes)]
			q, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+n.IVR+"/agent/"+dn, strings.NewReader("ready"))
			r, err := i.Cluster.HTTP.Do(q)
			if err != nil {
				_ = sleep(ctx, 10*time.Millisecond)
				continue
			}
			for lines := bufio.NewScanner(r.Body); lines.Scan(); {
				i.at.Store(dn, n)
			}
			r.Body.Close()
		}
	})
	return func() { cancel(); running.Wait() }
}

// While leaders are killed an IVR finds the active node each time; a port that is lost is out of
// service, and the next call goes to another one.
func TestIVRsFindTheirWay(t *testing.T) {
	ports := []string{"1912", "1913"}
	onVirtualTime(t, SceneOptions{Rate: times(20.0, 5), Agents: 50, Seed: 14, Serve: "any", Settings: `
  dn "1912" { service_from = "client" }
  dn "1913" { service_from = "client" }`}, func(t *testing.T, s *stage) {
		i := &anIVR{stage: s, quick: http.Client{Transport: s.Cluster.HTTP.Transport, Timeout: time.Second}}
		hangUp := make(map[string]func())
		for _, dn := range ports {
			hangUp[dn] = i.port(dn)
			defer func() { hangUp[dn]() }()
		}
		// next is the first port that can take a call.
		next := func() string {
			for {
				for _, dn := range ports {
					var now ivr.Available
					if r, err := i.quick.Get("http://" + i.ask("/active", new(ivr.Active)).IVR + "/available/" + dn); err == nil {
						err = json.NewDecoder(r.Body).Decode(&now)
						r.Body.Close()
						if err == nil && now.OK {
							return dn
						}
					}
				}
				if err := sleep(s.ctx, 10*time.Millisecond); err != nil {
					t.Fatal(err)
				}
			}
		}
		for n := range times(20, 2) {
			for _, dn := range ports {
				i.ask("/available/"+dn, new(ivr.Available))
			}
			leader, err := s.Cluster.Leader(s.ctx)
			if err != nil {
				t.Fatal(err)
			}
			leader.Kill()
			killed := time.Now()
			var says ivr.Active
			active := i.ask("/active", &says)
			if active == leader || says.Node != active.ID || says.URL != "http://"+active.IVR || says.Failover {
				t.Fatalf("kill %d of %s: %s says %+v", n+1, leader.ID, active.ID, says)
			}
			t.Logf("kill %d: %s is active instead of %s, %v after that died", n+1, active.ID, leader.ID, time.Since(killed).Round(time.Millisecond))

			lost, other := ports[n%2], ports[(n+1)%2]
			for at, _ := i.at.Load(lost); at == leader; at, _ = i.at.Load(lost) { // else it is in service until the dead node's word is old
				if err := sleep(s.ctx, 10*time.Millisecond); err != nil {
					t.Fatalf("%s finds no other node", lost)
				}
			}
			hangUp[lost]()
			for dn := next(); dn != other; dn = next() {
				if err := sleep(s.ctx, 10*time.Millisecond); err != nil {
					t.Fatalf("%s is gone, and callers are still sent there", lost)
				}
			}
			call := s.do(switchsim.Move{Action: "inbound", To: other})
			s.do(switchsim.Move{Action: "answer", Device: other, Call: call})
			s.do(switchsim.Move{Action: "clearcall", Call: call})
			hangUp[lost] = i.port(lost)
			if err := leader.Start(); err != nil {
				t.Fatal(err)
			}
			if err := leader.WaitReady(s.ctx); err != nil {
				t.Fatal(err)
			}
			s.recovered()
		}
		s.judge(fmt.Sprintf("after %d kills", times(20, 2)))
	})
}
