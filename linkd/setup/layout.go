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

// role is the value of node.role in a node's file.
type role string

const (
	voter   role = "" // the default, which is not written
	witness role = "witness"
	edge    role = "edge"
)

// node is one member of the cluster.
type node struct {
	id       string
	role     role
	location // with the Raft port
	// shift is added to the ports of the base configuration, so that nodes can share a host.
	shift int

	dir     string // that receives its files; empty: it needs none
	file    string // its configuration, in dir
	runDir  string // that has its files when it runs
	dataDir string

	// missingCertificates are named by its configuration, but left to the operator to supply.
	missingCertificates []config.Certificate
	// siteAssumed is true for an edge whose site is the existing node's, because no flag names one.
	siteAssumed bool
	// isAdded is true for a further voter of a cluster that already has several.
	isAdded bool
}

func (n *node) address() string { return joinAddress(n.host, n.port) }
func (n *node) socket() string  { return filepath.Join(n.dataDir, "linkd.sock") }

// layout says where the nodes run and where their files go.
type layout struct {
	dir   string
	nodes []*node // voters first
	// proxies are the IP addresses of the hosts that run HAProxy. None of them runs a node.
	proxies []string
	// existing is the running node that gets more peers, if any.
	existing *node
	// replaced is the node that gets a new host, if any.
	replaced *node
	// inPlace: all nodes run on this host, from dir. Otherwise each host's service gets a copy of its files.
	inPlace bool
	// service: dir is the service's configuration directory, and each node runs as a service.
	service bool
}

func (r *run) askLayout(ctx context.Context) (l *layout, err error) {
	o := r.Options
	if r.interview && o.Hosts == "" && o.Nodes == 0 {
		r.printf("Press Enter to accept the answer in brackets. No file is written before the last question.\n")
		r.printf("For a cluster across sites, write each address as SITE=HOST. Two sites need a witness at a third.\n\n")
		if err := r.ask(ctx, question{prompt: "Nodes: the addresses of three hosts, or 1 or 3 for that many nodes on this host", fallback: "1", accept: func(answer string) (err error) {
			if o.Nodes, o.Hosts = 0, answer; !strings.Contains(answer, ".") && isNumeric(answer) && answer != "0" {
				o.Nodes, _ = strconv.Atoi(answer)
				o.Hosts = ""
			}
			o.Witness = r.Witness
			if o.Witness == "" && len(list(o.Hosts)) == 2 && strings.Contains(o.Hosts, "=") {
				o.Witness, err = r.sys.Terminal(ctx, "Witness: the address of a host at a third site: ", false)
				if err != nil {
					return err
				}
			}
			l, err = newLayout(o, r.sys, nil)
			return err
		}}); err != nil {
			return nil, err
		}
		if o.Edges == "" && !l.inPlace && !o.Island {
			err = r.ask(ctx, question{prompt: "Edges: addresses of client hosts that run a non-voting node, if any", accept: func(answer string) (err error) {
				o.Edges = answer
				l, err = newLayout(o, r.sys, nil)
				return err
			}})
		}
		r.Options = o
		return l, err
	}
	return newLayout(o, r.sys, nil)
}

// newLayout plans a new cluster, or the extension of the cluster of from.
func newLayout(o Options, sys *System, from *config.Config) (*layout, error) {
	l := new(layout)
	if err := l.addVoters(o, from); err != nil {
		return nil, err
	}
	for _, text := range list(o.Edges) {
		at, err := parseLocation(text)
		if err != nil {
			return nil, err
		}
		// Named after the host, so that an edge added later cannot take another's ID.
		name := fmt.Sprintf("edge-%.55s", strings.ReplaceAll(at.host, ":", "-"))
		id := name
		for i := 2; l.has(id); i++ {
			id = fmt.Sprintf("%s-%d", name, i)
		}
		l.nodes = append(l.nodes, &node{id: id, role: edge, location: at})
	}
	return l, l.place(o, sys, from)
}

// place gives the nodes their ports, directories and sites.
func (l *layout) place(o Options, sys *System, from *config.Config) error {
	l.inPlace = !slices.ContainsFunc(l.nodes, func(n *node) bool { return !sys.isLocal(n.host) })
	if err := l.assignPorts(from); err != nil {
		return err
	}
	if err := l.assignDirs(o, sys); err != nil {
		return err
	}
	if err := l.setProxies(o.HAProxy); err != nil {
		return err
	}
	return l.assignSites(o, from)
}

func (l *layout) has(id string) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.id == id })
}

func (l *layout) hasNodeOn(host string) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.host == host })
}

func (l *layout) voters() []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return n.role == edge })
}

// written are the nodes that get files.
func (l *layout) written() []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return n.dir == "" })
}

// serving are the nodes that get files and accept clients.
func (l *layout) serving() []*node {
	return slices.DeleteFunc(l.written(), func(n *node) bool { return n.role == witness })
}

func (l *layout) addVoters(o Options, from *config.Config) error {
	hosts, here := append(list(o.Hosts), list(o.Witness)...), "127.0.0.1"
	count := cmp.Or(len(hosts), o.Nodes)
	switch {
	case o.Witness != "" && len(list(o.Witness)) != 1:
		return invalid("--witness takes one host")
	case o.Replace != "":
		return l.keepVoters(from, o)
	case o.Witness != "" && (count == 1 || count%2 == 0):
		return invalid("--witness adds a voter to an even number of --hosts, as in --hosts east=10.1.0.1,west=10.2.0.1 --witness north=10.3.0.1")
	case len(hosts) == 2:
		return invalid("a cluster must have 1, 3, 5 or 7 voters, not 2: add a third host, or a --witness at a third site")
	case len(hosts) > 0 && o.Nodes != 0 && o.Nodes != len(hosts):
		return invalid("--hosts names %d hosts, and --nodes is %d: specify only one of them", len(hosts), o.Nodes)
	case from != nil && count == 0 && o.Edges+o.HAProxy == "":
		return invalid("--from needs --hosts or --nodes to add voters, --edges, --haproxy or --replace; to add a listener or a client, use linkd edit or linkctl client add")
	case from != nil && count == 0:
		return l.keepVoters(from, o)
	case count != 0 && !slices.Contains([]int{1, 3, 5, 7}, count):
		return invalid("a cluster must have 1, 3, 5 or 7 voters, not %d: three tolerate the failure of one", count)
	case from != nil && from.Cluster.Peers[0].ID != from.Node.ID:
		return invalid("%s is not the file of the cluster's voter: use that of %s", o.From, from.Cluster.Peers[0].ID)
	case from != nil && count == 1:
		return invalid("--hosts must list all three hosts, starting with the existing node's")
	case from != nil:
		here, _ = splitAddress(from.Cluster.Peers[0].Address)
	}
	if len(hosts) == 0 {
		hosts = slices.Repeat([]string{here}, max(count, 1))
	}
	for i, text := range hosts {
		at, err := parseLocation(text)
		if err != nil {
			return err
		}
		n := &node{location: at}
		if o.Witness != "" && i == len(hosts)-1 {
			n.role = witness
		}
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
func (l *layout) keepVoters(from *config.Config, o Options) (err error) {
	var moved config.Peer
	if o.Replace != "" {
		if moved, err = parsePeer(o.Replace, from); err != nil {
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
	if o.Witness == "" {
		return nil
	}
	at, err := parseLocation(list(o.Witness)[0])
	at.site, at.port = cmp.Or(at.site, o.Site), cmp.Or(at.port, l.replaced.port)
	l.replaced.role, l.replaced.location = witness, at
	return err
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
		if o.From != "" && l.existing == nil && n != l.replaced && n.role != edge && !n.isAdded {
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
