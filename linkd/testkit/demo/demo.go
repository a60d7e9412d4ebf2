package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/appclient"
	"github.com/holdline/holdline/transport/switchsim"
)

// Demo is a scene that people look at and break.
type Demo struct {
	scene *drill.Scene
	out   io.Writer
	work  sync.WaitGroup

	wallboardToken string
	crm            *appclient.Client // the backend of the agent's page

	mu         sync.Mutex
	away       map[string]string    // nodes that don't answer, and why
	conditions map[string]condition // of each node's last probe
	leader     string
	last       outcome // of what was broken last
	busy       bool    // something is broken, and not whole again
	seen       scenery
	confirmed  time.Time // when seen was last read from a node with a leader
}

// outcome is what came of breaking something.
type outcome struct {
	What         string  `json:"what"`                    // site, kill, link, forget or freeze; empty: nothing was broken yet
	Object       string  `json:"object"`                  // the site, the node, the link, or how many calls
	Seconds      float64 `json:"seconds,omitempty"`       // until the T-Servers went on; 0: it is waited for
	Waiting      float64 `json:"waiting,omitempty"`       // seconds, so far
	CiscoSeconds float64 `json:"cisco_seconds,omitempty"` // Seconds for the Cisco client
	Reconnects   int     `json:"reconnects"`              // of the T-Servers that Seconds is about
	began        time.Time
}

// Calm gives the scene fewer people, who talk at their own pace.
func Calm(o *drill.SceneOptions) {
	o.Rate, o.Agents = 1.8, 80
	o.Tune = func(s *switchsim.Options) { s.Speed = 0.55 }
}

// Show serves the page on a listener, and keeps the scene alive, until ctx ends.
func Show(ctx context.Context, s *drill.Scene, l net.Listener, out io.Writer) error {
	d := &Demo{scene: s, out: out, away: map[string]string{}, conditions: map[string]condition{}}
	token, err := d.createToken(ctx, drill.WallboardToken)
	if err == nil {
		err = d.nameAgents(ctx)
	}
	if err == nil {
		d.crm, err = d.connectCRM(ctx)
	}
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	d.wallboardToken = token
	defer d.crm.Close()
	defer d.work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, n := range s.Cluster.Members() {
		d.work.Go(func() { d.keep(ctx, n) })
		d.work.Go(func() { d.probe(ctx, n.ID) })
	}
	d.work.Go(func() { d.look(ctx) })
	d.work.Go(func() { d.phone(ctx) })
	d.work.Go(func() { d.sendCallers(ctx) })
	server := &http.Server{Handler: d.handler(ctx), ReadHeaderTimeout: 5 * time.Second}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	d.introduce(l.Addr())
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve the web UI: %w", err)
	}
	fmt.Fprintln(out, "\nstopping ...")
	return nil
}

// introduce says where to look.
func (d *Demo) introduce(page net.Addr) {
	var ports, cisco, sockets []string
	for _, n := range d.scene.Cluster.Nodes {
		for _, address := range n.CSTA {
			_, port, _ := net.SplitHostPort(address)
			ports = append(ports, port)
		}
		_, port, _ := net.SplitHostPort(n.Cisco)
		cisco = append(cisco, port)
		sockets = append(sockets, n.Socket)
	}
	_, port, _ := net.SplitHostPort(page.String())
	self, _ := os.Executable() // without it, linkctl is sought in the working directory
	linkctl := linkctlCommand(self)
	sites := ""
	if last := d.scene.Cluster.Nodes[2]; last.Cut != "" {
		sites = fmt.Sprintf("  %s sites\n  touch %s    # partitions %s; rm heals the partition\n\n", linkctl, last.Cut, last.Site)
	}
	fmt.Fprintf(d.out, `
  http://localhost:%s

is the web UI, where you can inject faults. http://localhost:%[1]s/wallboard
shows the queues, and at http://localhost:%[1]s/agent you take calls as an agent.
Connect your own T-Server to this machine's
ports %s, with one CSTA link per node. A Cisco CTI Server client
uses two of the ports %s as sides A and B. In another terminal:

  export LINKCTL_ENDPOINTS=%s
  %[9]s status
  curl http://%[5]s/active                 # load balancer health check: docs/guides/ivr.md
  curl -N -d ready http://%[5]s/agent/%s # an agent signs on to a DN
  curl -N http://%[8]s/v1/events        # call events as JSON: docs/guides/applications.md

%[7]sCtrl-C stops everything.
`, port, strings.Join(ports, ", "), strings.Join(cisco, ", "), strings.Join(sockets, ","), d.scene.Cluster.Nodes[0].IVR, drill.AgentsDN, sites, d.scene.Cluster.Nodes[0].App, linkctl)
}

// downtime is how long a node stays down that somebody killed.
const downtime = 2 * time.Second

// keep starts a node again whenever its process has ended, be it by the page's button or by
// kill -9 in a terminal; and measures how long nothing came, if it led.
func (d *Demo) keep(ctx context.Context, n *drill.Process) {
	for {
		select {
		case <-n.Ended():
		case <-ctx.Done():
			return
		}
		began := time.Now()
		d.mu.Lock()
		led := d.leader == n.ID
		d.away[n.ID] = "dead"
		d.busy = true
		if led {
			d.last = outcome{What: "kill", Object: n.ID, began: began}
		}
		d.mu.Unlock()
		fmt.Fprintf(d.out, "%s has exited; restarting it in %s\n", n.ID, downtime)
		if led {
			d.work.Go(func() { d.measure(ctx, began, d.another(n)) })
		}
		if sleep(ctx, downtime) != nil {
			return
		}
		if err := n.Start(); err != nil {
			fmt.Fprintln(d.out, err)
			return
		}
		d.back(ctx, n)
	}
}

// back waits until some nodes take part again.
func (d *Demo) back(ctx context.Context, nodes ...*drill.Process) {
	for _, n := range nodes {
		d.set(func() { d.away[n.ID] = "starting" })
		if n.WaitReady(ctx) == nil {
			d.set(func() { delete(d.away, n.ID) })
		}
	}
	d.whole(ctx)
}

func (d *Demo) set(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func sleep(ctx context.Context, t time.Duration) error {
	select {
	case <-time.After(t):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// caller is somebody outside who never hangs up.
func caller(n int) string { return "+1900555" + strconv.Itoa(1000+n*37%9000) }
