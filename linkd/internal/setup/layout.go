package setup

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdline/holdline/linkd/config"
)

const (
	raftPort = 7400
	fileName = "linkd.hcl"
	// maxSocketPath is the longest path of a Unix socket on Linux and macOS.
	maxSocketPath = 103
)

// node is one member of the cluster.
type node struct {
	id   string
	edge bool
	host string
	port int // of Raft
	// shift is added to the ports of the base configuration, so that nodes can share a host.
	shift int

	dir     string // that receives its files; empty: it needs none
	file    string // its configuration, in dir
	runDir  string // that has its files when it runs
	dataDir string
}

func (n *node) address() string { return joinAddress(n.host, n.port) }
func (n *node) socket() string  { return filepath.Join(n.dataDir, "linkd.sock") }

// layout says where the nodes run and where their files go.
type layout struct {
	dir   string
	nodes []*node // voters first
	// existing is the running node that gets more peers, if any.
	existing *node
	// replaced is the voter that gets a new host, if any.
	replaced *node
	site     string // of the new nodes; empty: as in the base configuration
	// inPlace: all nodes run on this host, from dir. Otherwise each host's service gets a copy of its files.
	inPlace bool
	// service: dir is the service's configuration directory, and each node runs as a service.
	service bool
}

func (r *run) askLayout(ctx context.Context) (l *layout, err error) {
	o := r.Options
	if r.interview && o.Hosts == "" && o.Nodes == 0 {
		r.printf("Press Enter to accept the answer in brackets. No file is written before the last question.\n\n")
		if err := r.ask(ctx, question{prompt: "Nodes: the addresses of three hosts, or 1 or 3 for that many nodes on this host", fallback: "1", accept: func(answer string) (err error) {
			if o.Nodes, o.Hosts = 0, answer; !strings.Contains(answer, ".") && isNumeric(answer) && answer != "0" {
				o.Nodes, _ = strconv.Atoi(answer)
				o.Hosts = ""
			}
			l, err = newLayout(o, r.sys, nil)
			return err
		}}); err != nil {
			return nil, err
		}
		if o.Edges == "" && !l.inPlace {
			err = r.ask(ctx, question{prompt: "Edges: addresses of client hosts that run a non-voting node, if any", accept: func(answer string) (err error) {
				o.Edges = answer
				l, err = newLayout(o, r.sys, nil)
				return err
			}})
		}
		return l, err
	}
	return newLayout(o, r.sys, nil)
}

// newLayout plans a new cluster, or the extension of the cluster of from.
func newLayout(o Options, sys *System, from *config.Config) (*layout, error) {
	l := &layout{site: o.Site}
	if err := l.addVoters(o, from); err != nil {
		return nil, err
	}
	for _, text := range list(o.Edges) {
		host, port, err := parseAddress(text)
		if err != nil {
			return nil, err
		}
		// Named after the host, so that an edge added later cannot take another's ID.
		name := fmt.Sprintf("edge-%.55s", strings.ReplaceAll(host, ":", "-"))
		id := name
		for i := 2; l.has(id); i++ {
			id = fmt.Sprintf("%s-%d", name, i)
		}
		l.nodes = append(l.nodes, &node{id: id, edge: true, host: host, port: port})
	}
	l.inPlace = !slices.ContainsFunc(l.nodes, func(n *node) bool { return !sys.isLocal(n.host) })
	if err := l.assignPorts(from); err != nil {
		return nil, err
	}
	return l, l.assignDirs(o, sys)
}

func (l *layout) has(id string) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.id == id })
}

func (l *layout) voters() []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return n.edge })
}

// written are the nodes that get files.
func (l *layout) written() []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return n.dir == "" })
}

func (l *layout) addVoters(o Options, from *config.Config) error {
	hosts, here := list(o.Hosts), "127.0.0.1"
	count := cmp.Or(len(hosts), o.Nodes)
	switch {
	case len(hosts) > 0 && o.Nodes != 0 && o.Nodes != len(hosts):
		return invalid("--hosts names %d hosts, and --nodes is %d: specify only one of them", len(hosts), o.Nodes)
	case from != nil && count == 0 && o.Edges+o.Replace == "":
		return invalid("--from needs --hosts or --nodes to add voters, --edges, or --replace; to add a listener or a client, use linkd edit or linkctl client add")
	case from != nil && count == 0:
		return l.keepVoters(from, o.Replace)
	case count != 0 && !slices.Contains([]int{1, 3, 5, 7}, count):
		return invalid("a cluster must have 1, 3, 5 or 7 voters, not %d: three tolerate the failure of one", count)
	case from != nil && (len(from.Cluster.Peers) > 1 || from.Cluster.Peers[0].ID != from.Node.ID):
		return invalid("--from with --hosts or --nodes extends only a one-node cluster, but %s lists several peers: see docs/guides/operations.md", o.From)
	case from != nil && count == 1:
		return invalid("--hosts must list all three hosts, starting with the existing node's")
	case from != nil:
		here, _ = splitAddress(from.Cluster.Peers[0].Address)
	}
	if len(hosts) == 0 {
		hosts = slices.Repeat([]string{here}, max(count, 1))
	}
	for i, text := range hosts {
		host, port, err := parseAddress(text)
		if err != nil {
			return err
		}
		n := &node{host: host, port: port}
		if i == 0 && from != nil {
			n.id, l.existing = from.Node.ID, n
		}
		for number := i + 1; n.id == "" || n != l.existing && l.has(n.id); number++ {
			n.id = fmt.Sprint("n", number)
		}
		l.nodes = append(l.nodes, n)
	}
	return nil
}

// keepVoters takes the voters of a running cluster, one of which may get a new host.
func (l *layout) keepVoters(from *config.Config, replace string) (err error) {
	var moved config.Peer
	if replace != "" {
		if moved, err = parsePeer(replace, from); err != nil {
			return err
		}
	}
	for _, p := range from.Cluster.Peers {
		n := &node{id: p.ID}
		if p.ID == moved.ID {
			p, l.replaced = moved, n
		}
		n.host, n.port = splitAddress(p.Address)
		l.nodes = append(l.nodes, n)
	}
	return nil
}

func (l *layout) assignPorts(from *config.Config) error {
	base, first := raftPort, 0
	if from != nil {
		_, base = splitAddress(from.Node.RaftAdvertise)
		first = max(slices.IndexFunc(l.nodes, func(n *node) bool { return n.id == from.Node.ID }), 0)
	}
	for i, n := range l.nodes {
		switch {
		case l.inPlace:
			n.shift = i - first
		case isLoopback(n.host):
			return invalid("other hosts cannot reach node %s at %s: list each voter's address with --hosts", n.id, n.host)
		case slices.ContainsFunc(l.nodes[:i], func(o *node) bool { return o.host == n.host }):
			return invalid("%s is listed twice: a host runs one node, unless all nodes run on this host", n.host)
		}
		n.port = cmp.Or(n.port, base+n.shift)
		if l.inPlace && slices.ContainsFunc(l.nodes[:i], func(o *node) bool { return o.port == n.port }) {
			return invalid("two nodes on this host use port %d: each needs its own", n.port)
		}
	}
	return nil
}

func (l *layout) assignDirs(o Options, sys *System) (err error) {
	from, err := filepath.Abs(o.From)
	if err != nil {
		return err
	}
	single := l.inPlace && len(l.nodes) == 1
	canServe := single || l.inPlace && sys.systemd && (o.From == "" || sys.unit(from) != "")
	dir := o.Dir
	if dir == "" && canServe && sys.root {
		dir = sys.configDir
	}
	if l.dir, err = filepath.Abs(cmp.Or(dir, "holdline")); err != nil {
		return err
	}
	if !isPlainText(l.dir) {
		return invalid("the directory %q has control characters or is not UTF-8: choose another with --dir", l.dir)
	}
	l.service = canServe && l.dir == sys.configDir
	for i, n := range l.nodes {
		if o.From != "" && l.existing == nil && n != l.replaced && !n.edge {
			continue
		}
		if n.dir = filepath.Join(l.dir, n.id); single || l.service && i == 0 {
			n.dir = l.dir
		}
		n.file = filepath.Join(n.dir, fileName)
		switch {
		case n == l.existing && l.service:
			n.file += ".new"
		case n == l.existing:
		case l.service && i == 0:
			n.runDir, n.dataDir = n.dir, sys.dataDir
		case l.service:
			n.runDir, n.dataDir = n.dir, filepath.Join(sys.dataDir+instancesSuffix, n.id)
		case !l.inPlace:
			n.runDir, n.dataDir = serviceConfig, serviceData
		default:
			n.runDir, n.dataDir = n.dir, filepath.Join(n.dir, "data")
			if len(n.socket()) > maxSocketPath || strings.Contains(n.socket(), ",") {
				return invalid("linkctl cannot use the socket %s: choose a shorter path without commas with --dir", n.socket())
			}
		}
	}
	return nil
}

func (l *layout) managerConf() string { return filepath.Join(l.dir, "manager.conf") }

// checkReachable fails for a switch's loopback address if nodes run on other hosts.
func (l *layout) checkReachable(address string) error {
	if host, _ := splitAddress(address); isLoopback(host) && !l.inPlace {
		return invalid("nodes on other hosts cannot reach the switch at %s", address)
	}
	return nil
}

func isPlainText(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl)
}
