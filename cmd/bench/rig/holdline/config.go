package holdline

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"text/template"

	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/traffic/loadswitch"
)

// Options say what cluster to run.
type Options struct {
	Linkd    string // the program
	Dir      string // data, configuration and logs of the nodes
	Hosts    []*hosts.Host
	Edge     bool   // the last host runs an edge instead of a voter
	Link     string // address of the switch
	Stations int    // of the switch
	// SiteLinks replaces Link. It makes each host a site, and gives the first sites one link each.
	SiteLinks []string
	// What is zero is left to linkd's defaults.
	Timing            string // profile
	Standby           string // hot, warm or cold
	Relay             bool
	RequestsPerSecond int // that the switch permits
	ResyncRate        int // devices a second of a resync
	// Profile serves each node's profiles at its address in Node.Profile: Linkd
	// must be the program in ../linkdprofile.
	Profile bool
	// Settings, if set, gives the listeners and switches of a node's file instead. Their
	// addresses are in Node.Extra, which has ExtraPorts of them.
	Settings   func(*Node) string
	ExtraPorts int
}

// Listeners that each node has: one for the T-Server that wants the leader, and
// one for clients of every node, whose name differs from node to node so that
// their sessions are different ones.
const listeners = 2

var configuration = template.Must(template.New("linkd.hcl").Parse(`node {
  id          = "{{.Node.ID}}"
  data_dir    = "{{.Node.Data}}"
  raft_listen = "{{.Node.Raft}}"
  {{- if .IsEdge}}
  role        = "edge"
  raft_advertise = "{{.Node.Raft}}"
  {{- end}}
  {{- if .SiteLinks}}
  site        = "site-{{.Node.ID}}"
  {{- end}}
  api_listen  = "{{.Node.API}}"
  http_listen = "{{.Node.HTTP}}"
  {{- with .Timing}}
  timing      = "{{.}}"
  {{- end}}
  log_format  = "text"
  {{- if ne .Node.Host.Address "127.0.0.1"}}
  insecure    = true # the network exists only inside this process's namespace
  {{- end}}
}

cluster {
{{- range .Nodes}}
  peer "{{.ID}}" {
    address = "{{.Raft}}"
  }
{{- end}}
}

{{with .Settings}}{{call . $.Node}}{{else -}}
csta_listener "tserver" {
  address   = "{{.Node.TServer}}"
  switch    = "pbx"
  strangers = "serve"
}

csta_listener "any-{{.Node.ID}}" {
  address         = "{{.Node.Any}}"
  switch          = "pbx"
  serve           = "any"
  strangers       = "serve"
  max_per_address = 1000
}

switch "pbx" {
  edition = 6
  {{- if .Relay}}
  relay = true
  {{- end}}
  {{- with .Standby}}
  standby = "{{.}}"
  {{- end}}
  {{- with .RequestsPerSecond}}
  requests_per_second = {{.}}
  {{- end}}
  {{- with .ResyncRate}}
  resync_rate = {{.}}
  {{- end}}
  {{- range $i, $address := .SiteLinks}}
  {{- $node := index $.Nodes $i}}
  link "{{$node.LinkName}}" {
    address = "{{$address}}"
    site    = "site-{{$node.ID}}"
  }
  {{- else}}
  link "a" {
    address = "{{.Link}}"
  }
  {{- end}}
  dn_range {
    from = "{{.First}}"
    to   = "{{.Last}}"
  }
}
{{end}}`))

// LinkName names the link at the node's site: see Options.SiteLinks.
func (n *Node) LinkName() string { return "link-" + n.ID }

// split separates the voters from the edge, which is nil without Edge.
func (o Options) split(nodes []*Node) (voters []*Node, edge *Node) {
	if !o.Edge {
		return nodes, nil
	}
	return nodes[:len(nodes)-1], nodes[len(nodes)-1]
}

// layOut finds ports for the nodes and writes their configurations.
func layOut(o Options) ([]*Node, error) {
	ports := 4 + listeners + o.ExtraPorts
	free, err := hosts.Ports(ports * len(o.Hosts))
	if err != nil {
		return nil, err
	}
	var nodes []*Node
	for i, h := range o.Hosts {
		id := fmt.Sprintf("n%d", i+1)
		at := func(n int) string { return net.JoinHostPort(h.Address, free[i*ports+n]) }
		nodes = append(nodes, &Node{
			ID: id, Host: h, Raft: at(0), API: at(1), HTTP: at(2), TServer: at(3), Any: at(4), Profile: at(5),
			Data: filepath.Join(o.Dir, id), Log: filepath.Join(o.Dir, id+".log"), config: filepath.Join(o.Dir, id+".hcl"),
		})
		for extra := range o.ExtraPorts {
			nodes[i].Extra = append(nodes[i].Extra, at(4+listeners+extra))
		}
	}
	voters, edge := o.split(nodes)
	for _, n := range nodes {
		var file bytes.Buffer
		err := configuration.Execute(&file, map[string]any{
			"Node": n, "Nodes": voters, "IsEdge": n == edge, "Timing": o.Timing, "Standby": o.Standby, "Relay": o.Relay, "Link": o.Link, "RequestsPerSecond": o.RequestsPerSecond, "ResyncRate": o.ResyncRate,
			"SiteLinks": o.SiteLinks, "Settings": o.Settings, "First": loadswitch.Number(0), "Last": loadswitch.Number(o.Stations - 1),
		})
		if err != nil {
			return nil, fmt.Errorf("write the configuration of %s: %w", n.ID, err)
		}
		if err := os.WriteFile(n.config, file.Bytes(), 0o600); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}
