package drill

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"text/template"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// Cluster is three linkd processes on loopback, and spares.
type Cluster struct {
	Nodes []*Process
	Edge  *Process   // the first of Edges, or nil
	Edges []*Process // each serves one of the scene's last T-Servers
	// DeadHosts is the file of daemon.Faults.DeadHosts. Only the demo has one.
	DeadHosts string
	// Platform is what the nodes run on, and HTTP a client on its network.
	Platform platform.Platform
	HTTP     *http.Client

	local platform.Local // the default platform
}

// Process is one linkd process, or the place of one.
type Process struct {
	ID                string
	Raft, API, HTTP   string
	CSTA              map[string]string // by listener
	IVR               string            // where IVRs ask
	App               string            // the app_listener; empty: it has none
	Cisco             string            // where applications for Cisco CTI Server connect
	Site, Cut         string            // where it is; while the file Cut is there, it is cut off
	Config, Log, Data string
	Socket            string // of the operators' API
	command           []string
	cluster           *Cluster
	api               *http.Client // of operator
	operator          apipbconnect.OperatorClient

	mu    sync.Mutex
	child platform.Process // nil before the first start
	ended chan struct{}    // closed while there is no process
	err   error
}

var configuration = template.Must(template.New("linkd.hcl").Parse(`node {
  id          = "{{.Node.ID}}"
{{- if .IsEdge}}
  role        = "edge"
{{- end}}
{{- with .Node.Site}}
  site        = "{{.}}"
{{- end}}
  data_dir    = "{{.Node.Data}}"
  raft_listen = "{{.Node.Raft}}"
  raft_advertise = "{{.Node.Raft}}"
  api_listen  = "{{.Node.API}}"
  api_socket  = "{{.Node.Socket}}"
  http_listen = "{{.Node.HTTP}}"
  timing      = "{{or .Timing "metro"}}"
  log_format  = "text"
}

cluster {
  secret_file = "{{.Secret}}"
{{- range .Peers}}
  peer "{{.ID}}" {
    address = "{{.Raft}}"
  }
{{- end}}
}
{{range $name, $address := .Node.CSTA}}
csta_listener "{{$name}}" {
  address = "{{$address}}"
  switch  = "pbx"
  {{- if not $.IsEdge}}
  serve   = "{{or $.Serve "leader"}}"
  {{- end}}
  strangers = "{{or $.Strangers "serve"}}"
  {{- if and $.BER (eq $name "ber")}}
  encoding = "ber"
  {{- end}}
  {{- with $.Listener}}
  {{.}}
  {{- end}}
}
{{end}}
{{- if not .Release}}
ivr_listener "ivr" {
  address   = "{{.Node.IVR}}"
  switch    = "pbx"
  strangers = "serve"
}
{{end}}
{{- with .Node.App}}
app_listener "apps" {
  address   = "{{.}}"
  switch    = "pbx"
  strangers = "serve"
}
{{- end}}
{{- if .Ports}}
client "demo" {
  tokens = ["demo"]
}
{{end}}
{{- if .Applications}}
cisco_listener "applications" {
  address         = "{{.Node.Cisco}}"
  switch          = "pbx"
  strangers       = "serve"
  max_clients     = 2000
  max_per_address = 2000
  {{- if .PerParty}}
  connection_device_id = "party"
  {{- end}}
}
{{end}}
switch "pbx" {
  edition             = 6
  requests_per_second = 5000
  resync_rate         = {{or .ResyncRate 2000}}
{{- with .Settings}}
  {{.}}
{{- end}}
{{- range .Links}}
  link "{{.Name}}" {
    address  = "{{.Address}}"
    priority = {{.Priority}}
    {{- with .Site}}
    site     = "{{.}}"
    {{- end}}
  }
{{- end}}
  dn_range {
    from = "1000"
    to   = "{{.LastAgent}}"
  }
  dn_range {
    from = "1900"
    to   = "1919"
  }
  dn_range {
    from = "7000"
    to   = "7002"
    kind = "acd"
  }
  dn_range {
    from = "6000"
    to   = "6001"
    kind = "route_point"
  }
}
{{.Extra}}`))

// linkNames are the names of the links, the switch's first link first.
var linkNames = []string{"a", "b"}

type clusterLink struct {
	Name, Address, Site string
	Priority            int
}

// newCluster lays out the nodes, with links to some addresses: ports, folders,
// configuration files.
func newCluster(o SceneOptions, links []string) (*Cluster, error) {
	c := &Cluster{Platform: o.Platform}
	if c.Platform == nil {
		c.Platform = &c.local
	}
	dialer := c.Platform.Dialer("")
	c.HTTP = &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, IdleConnTimeout: time.Minute}}
	var ids []string
	voters := 3
	if o.single {
		voters = 1
	}
	for i := range voters + o.Spares {
		ids = append(ids, fmt.Sprintf("n%d", i+1))
	}
	firstEdge := len(ids)
	for i := range o.edges() {
		ids = append(ids, fmt.Sprintf("e%d", i+1))
	}
	for i, id := range ids {
		isEdge := i >= firstEdge
		n := &Process{ID: id, CSTA: map[string]string{}, cluster: c, ended: make(chan struct{})}
		close(n.ended)
		addresses := make([]string, 5+len(o.Listeners))
		for j := range addresses {
			var err error
			if addresses[j], err = c.Platform.Reserve(); err != nil {
				return nil, err
			}
		}
		n.Raft, n.API, n.HTTP, n.IVR, n.Cisco = addresses[0], addresses[1], addresses[2], addresses[3], addresses[4]
		for j, name := range o.Listeners {
			n.CSTA[name] = addresses[5+j]
		}
		if o.Apps && !isEdge {
			var err error
			if n.App, err = c.Platform.Reserve(); err != nil {
				return nil, err
			}
		}
		if o.Ports != 0 && !isEdge {
			n.CSTA[o.Listeners[0]], n.Cisco = fmt.Sprintf("127.0.0.1:%d", o.Ports+i), fmt.Sprintf("127.0.0.1:%d", o.Ports+3+i)
			n.App = fmt.Sprintf("127.0.0.1:%d", o.Ports+6+i)
			for _, address := range []string{n.CSTA[o.Listeners[0]], n.Cisco, n.App} {
				l, err := c.Platform.Listen(address)
				if err != nil {
					return nil, fmt.Errorf("open a port for clients: %w", err)
				}
				defer l.Close()
			}
		}
		n.Config, n.Log, n.Data = filepath.Join(o.Dir, n.ID+".hcl"), filepath.Join(o.Dir, n.ID+".log"), filepath.Join(o.Dir, n.ID)
		n.command = []string{cmp.Or(o.Release, o.Linkd), "run", "--config", n.Config}
		if o.Sites || o.located {
			n.Site = siteNames[i%len(siteNames)]
		}
		if o.Sites {
			n.Cut = filepath.Join(o.Dir, n.Site+".cut")
			n.injectFault("--cut-off", n.Cut)
		}
		if o.located {
			c.DeadHosts = filepath.Join(o.Dir, "dead-hosts")
			n.injectFault("--dead-hosts", c.DeadHosts)
		}
		if o.Plant != "" {
			n.injectFault("--" + o.Plant)
		}
		n.Socket = filepath.Join(o.Dir, n.ID+".sock")
		n.api = api.Plain(func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", n.Socket)
		})
		n.operator = apipbconnect.NewOperatorClient(n.api, api.URL(n.Socket), connect.WithGRPC(), connect.WithAcceptCompression("gzip", nil, nil)) // it is on this machine
		if isEdge {
			c.Edges = append(c.Edges, n)
			c.Edge = c.Edges[0]
		} else {
			c.Nodes = append(c.Nodes, n)
		}
	}
	shared := filepath.Join(o.Dir, "secret")
	if err := os.WriteFile(shared, []byte(secret.New()), 0o600); err != nil {
		return nil, err
	}
	facts := struct {
		SceneOptions
		Node      *Process
		IsEdge    bool
		Peers     []*Process
		Secret    string
		Links     []clusterLink
		LastAgent int
	}{SceneOptions: o, Peers: c.Nodes[:voters], Secret: shared, LastAgent: 1000 + o.Agents - 1}
	if o.Named {
		for i := range o.tServers() {
			facts.Extra += fmt.Sprintf("client \"tserver%d\" {\n  addresses = [%q]\n}\n", i+1, clientAddress(i))
		}
	}
	for i, address := range links {
		link := clusterLink{Name: linkNames[i], Address: address, Priority: 20 - 10*i}
		if o.located {
			link.Site = siteNames[i]
		}
		facts.Links = append(facts.Links, link)
	}
	for _, n := range c.Members() {
		var file bytes.Buffer
		facts.Node, facts.IsEdge = n, slices.Contains(c.Edges, n)
		if err := configuration.Execute(&file, facts); err != nil {
			return nil, fmt.Errorf("write the configuration of %s: %w", n.ID, err)
		}
		if err := os.WriteFile(n.Config, file.Bytes(), 0o600); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Members are the nodes and the edges.
func (c *Cluster) Members() []*Process { return slices.Concat(c.Nodes, c.Edges) }

// Start starts every node and waits until all are ready.
func (c *Cluster) Start(ctx context.Context) error {
	for _, n := range c.Members() {
		if err := n.Start(); err != nil {
			return err
		}
	}
	for _, n := range c.Members() {
		if err := n.WaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Stop ends every node as an operator would, and kills what doesn't end.
func (c *Cluster) Stop() {
	for _, n := range c.Members() {
		_ = n.Thaw()
		if n.Signal(syscall.SIGTERM) != nil { // it has exited, or the platform has no such signal
			n.Kill()
		}
	}
	deadline := time.After(15 * time.Second)
	for _, n := range c.Members() {
		select {
		case <-n.Ended():
		case <-deadline:
			n.Kill()
		}
		n.api.CloseIdleConnections()
	}
	c.HTTP.CloseIdleConnections()
	c.local.Release()
}

// Leader is the node that leads and has taken over, as the nodes themselves say.
func (c *Cluster) Leader(ctx context.Context) (*Process, error) {
	for {
		for _, n := range c.Nodes {
			if !n.Running() {
				continue
			}
			if s, err := n.status(ctx); err == nil && s.Applied.IsLeader && s.Leader == n.ID {
				return n, nil
			}
		}
		if err := sleep(ctx, 5*time.Millisecond); err != nil {
			return nil, fmt.Errorf("find the leader: %w", err)
		}
	}
}

func (n *Process) status(ctx context.Context) (*apipb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	r, err := n.operator.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	if err != nil {
		return nil, err
	}
	return r.Msg, nil
}

// Operators are the operators' API of each running node.
func (c *Cluster) Operators() map[string]apipbconnect.OperatorClient {
	out := map[string]apipbconnect.OperatorClient{}
	for _, n := range c.Members() {
		if n.Running() {
			out[n.ID] = n.operator
		}
	}
	return out
}

// Start starts the process.
func (n *Process) Start() error {
	child, err := n.cluster.Platform.Start(n.command, n.Log)
	if err != nil {
		return fmt.Errorf("start node %s: %w", n.ID, err)
	}
	ended := make(chan struct{})
	n.mu.Lock()
	n.child, n.ended, n.err = child, ended, nil
	n.mu.Unlock()
	go func() {
		err := child.Wait()
		n.mu.Lock()
		n.err = err
		n.mu.Unlock()
		close(ended)
	}()
	return nil
}

// Signal sends a signal.
func (n *Process) Signal(s os.Signal) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.child == nil {
		return errors.New("the process was not started")
	}
	return n.child.Signal(s)
}

// PID is the process's ID; 0 if it was never started, or is simulated.
func (n *Process) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.child == nil {
		return 0
	}
	return n.child.PID()
}

// Kill ends the process at once, and waits until it is gone.
func (n *Process) Kill() {
	if n.Signal(syscall.SIGKILL) == nil {
		<-n.Ended()
	}
}

// Terminate asks the process to stop, and waits until it has.
func (n *Process) Terminate(ctx context.Context) error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop node %s: %w", n.ID, err)
	}
	select {
	case <-n.Ended():
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.err
	case <-ctx.Done():
		return fmt.Errorf("node %s did not stop: %w", n.ID, context.Cause(ctx))
	}
}

// Running tells whether there is a process.
func (n *Process) Running() bool {
	select {
	case <-n.Ended():
		return false
	default:
		return true
	}
}

// Ended is closed while there is no process.
func (n *Process) Ended() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ended
}

// WaitReady waits until the node says that it is ready.
func (n *Process) WaitReady(ctx context.Context) error {
	for {
		why := ask(ctx, n.cluster.HTTP, http.MethodGet, "http://"+n.HTTP+"/readyz", nil, nil)
		if why == nil {
			return nil
		}
		if !n.Running() {
			return fmt.Errorf("node %s exited: %w; see its log: %s", n.ID, n.err, n.Log)
		}
		if err := sleep(ctx, 10*time.Millisecond); err != nil {
			return fmt.Errorf("node %s is not ready (%w): %w", n.ID, why, err)
		}
	}
}
