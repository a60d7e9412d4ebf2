package setup

import (
	"cmp"
	"context"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// extension adds voters, edges or proxies to the cluster of an existing node, or replaces one of its hosts.
type extension struct {
	*run
	from    *config.Config
	text    []byte          // of from
	members []*apipb.Member // nil: the cluster has not responded
	layout  *layout
	clients []auth.Known // to be authorised
}

func (r *run) extend(ctx context.Context) (err error) {
	seed := r.Seed
	if seed.Clients, seed.Listeners = "", ""; !reflect.ValueOf(seed).IsZero() {
		return invalid("--from takes the switch from the cluster: specify only --hosts, --witness, --nodes, --edges, --haproxy, --replace, --site, --listeners, --switch, --clients and --dir")
	}
	e := &extension{run: r, clients: parseClients(r.Clients, nameByAddress)}
	if e.from, err = config.Check(r.From); err != nil {
		return err
	}
	if err := e.checkOptions(); err != nil {
		return err
	}
	e.text, err = textfile.Read(r.From)
	if err != nil {
		return err
	}
	if err := e.refresh(ctx); err != nil {
		return err
	}
	replaced, _, _ := strings.Cut(r.Replace, "=")
	r.Site = cmp.Or(r.Site, e.siteOf(replaced))
	if e.layout, err = e.plan(); err != nil {
		return err
	}
	if e.HAProxy != "" {
		return e.addProxies(ctx)
	}
	l := e.layout
	for _, sw := range e.from.Switches {
		for _, link := range sw.Links {
			if err := l.checkReachable(link.Address); err != nil && (l.existing != nil || e.growsQuorum()) {
				return invalid("%v: change link %q on the running node with linkctl links move %[2]s HOST:PORT, and try again", err, link.Name)
			}
		}
	}
	if err := cmp.Or(l.checkServiceUnused(r.sys), r.checkUnused(l)); err != nil {
		return err
	}
	base, err := e.base()
	if err != nil {
		return err
	}
	c, err := config.Parse(fileName, base)
	if err != nil {
		return withoutPositions(err)
	}
	if err := r.write(ctx, l, base, nil); err != nil {
		return err
	}
	e.printAssumedSites()
	e.printNext(ctx)
	e.printClients(ctx, listenersOf(c))
	if old := e.replacedEdge(); old != nil {
		e.printMovedClients(old)
	}
	if len(e.from.Listeners) > 0 { // otherwise the voters serve no T-Server
		_, port := splitAddress(e.from.Listeners[0].Address)
		e.printTServerOptions(ctx, l, port, e.from.Clients)
	}
	return nil
}

func (e *extension) plan() (*layout, error) {
	if old := e.replacedEdge(); old != nil {
		return e.edgeLayout(old)
	}
	if e.growsQuorum() {
		return e.grownLayout()
	}
	id, _, _ := strings.Cut(e.Replace, "=")
	isPeer := slices.ContainsFunc(e.from.Cluster.Peers, func(p config.Peer) bool { return p.ID == id })
	if e.members == nil && strings.HasPrefix(id, "edge-") && !isPeer {
		return nil, invalid("only the running cluster knows its edges: start this node, or use --edges")
	}
	return newLayout(e.Options, e.sys, e.from)
}

// nameByAddress names a later client, because the cluster may already use any numbered name.
func nameByAddress(_ int, address string) string {
	return "client-" + strings.NewReplacer(":", "-", "/", "-", "[", "", "]", "").Replace(address)
}

func (e *extension) checkOptions() error {
	switch c := e.from; {
	case e.HAProxy != "" && e.Options != (Options{From: e.From, HAProxy: e.HAProxy, Dir: e.Dir, Clients: e.Clients}):
		return invalid("with --from, --haproxy can be combined only with --clients and --dir: make other changes first")
	case e.HAProxy != "" && c.IsEdge():
		return invalid("%s is an edge's file, whose ports may differ from the voters': use a voter's", e.From)
	case e.HAProxy != "": // a proxy needs no secret or certificate
	case c.TLS != nil:
		return invalid("%s authenticates nodes with certificates, which linkd init cannot issue: copy and edit the file (docs/guides/operations.md)", e.From)
	case c.Cluster.SecretFile == "":
		return invalid("%s has no cluster.secret_file: add a secret first (docs/guides/security.md)", e.From)
	case e.Replace != "" && (e.Hosts+e.Edges != "" || e.Nodes != 0):
		return invalid("--replace cannot be combined with --hosts, --nodes or --edges")
	case e.Replace != "" && c.IsEdge():
		return invalid("%s is an edge's file, which lacks the switch: use a voter's", e.From)
	case e.Replace != "" && e.Witness != "" && strings.Contains(e.Replace, "="):
		return invalid("name the witness's new host once, as in --replace n3 --witness north=10.3.0.9")
	}
	for _, k := range e.clients {
		for _, address := range k.Addresses {
			if !isNetwork(address) {
				return invalid("--clients: %q is not an IP address or a prefix like 10.1.0.0/16", address)
			}
		}
	}
	return nil
}

// base is the existing node's file with the requested listeners. Edges and clients are useless
// without one, so they get a CSTA listener by default.
func (e *extension) base() ([]byte, error) {
	text := e.text
	wanted := e.Listeners
	if wanted == "" && e.Edges+e.Clients != "" && len(listenersOf(e.from)) == 0 {
		wanted = csta
	}
	kinds, err := parseListeners(wanted)
	for _, kind := range kinds {
		present := e.Switch == "" && slices.ContainsFunc(listenersOf(e.from), func(l placed) bool { return l.kind == kind.Kind })
		if err == nil && !present {
			text, err = addListener(text, kind, e.Switch)
		}
	}
	return text, err
}

func (e *extension) printNext(ctx context.Context) {
	l := e.layout
	e.printf("\n")
	e.printMissingCertificates(l)
	if n := l.replaced; n != nil {
		if n.site != "" {
			e.printf("The new host of %s is at site %s.\n", n.id, n.site)
		}
		e.printf("Switch the old host of %s off, and do not start its node again.\n\n", n.id)
	}
	replacesVoter := l.replaced != nil && l.replaced.role != edge
	for _, sw := range e.from.Switches {
		switch {
		case l.inPlace || l.existing == nil && !replacesVoter && !e.growsQuorum():
		case sw.Protocol == freeswitch:
			e.printf("Add the nodes to the event socket's ACL of switch %s, and run fs_cli -x reloadacl:\n\n%s\n", sw.Name, e.admitted(ctx, l, nil, aclLines))
		case sw.Protocol == asterisk:
			e.printf("Permit the nodes in the manager.conf of switch %s, and run asterisk -rx 'manager reload':\n\n%s\n", sw.Name, e.admitted(ctx, l, nil, permitLines))
		}
	}
	if n := l.existing; n != nil {
		from, _ := filepath.Abs(e.From) // newLayout has found the working directory
		sudo := e.sudo(e.sys.unit(from) != "")
		e.printf("Install the new peer list on %s, and restart it. Its clients are disconnected during the restart:\n", n.id)
		e.printf("  %s%s\n", sudo, shell("cp", "-p", from, from+".old"))
		e.printf("  %s%s\n", sudo, shell("cp", n.file, from))
		if l.service {
			e.printf("  %s%s\n", sudo, shell("rm", n.file))
		}
		e.printf("  %s\n\n", e.restart(from, filepath.Join(l.dir, n.id+".log")))
	}
	if n := l.replaced; replacesVoter && !slices.Contains(e.from.Cluster.Peers, config.Peer{ID: n.id, Address: n.address()}) {
		e.printf("On every other node's host, edges included, record the new address. No restart is needed:\n")
		e.printf("  %s%s\n\n", e.sudo(true), shell("linkd", "edit", "--move-peer", n.id+"="+n.address()))
	}
	e.printStart(l)
	wait := "Wait until the edges are listed"
	if replacesVoter {
		wait = "Wait until " + l.replaced.id + " is a voter again. That takes about 30 s if its old host does not respond"
	} else if e.growsQuorum() {
		e.printPromotion()
		wait = "Wait until the new nodes are voters"
	} else if l.existing != nil {
		wait = "Wait until the new voters are listed, which takes seconds"
	}
	e.printf("\n%s:\n  %s members\n", wait, e.linkctl(e.from.Node.APISocket))
}

// printClients prints the new nodes' listeners, and the commands that authorise their clients.
func (e *extension) printClients(ctx context.Context, listeners []placed) {
	if len(listeners) == 0 || e.Edges+e.Listeners+e.Clients == "" {
		return
	}
	e.printf("\n")
	for _, l := range listeners {
		var addresses []string
		for _, n := range e.layout.serving() {
			addresses = append(addresses, l.addressOn(e.sys.hostFor(ctx, n.host, e.clients), n.shift))
		}
		e.printf("%s_listener %s serves switch %s at %s.\n", l.kind, l.Name, l.Switch, strings.Join(addresses, ", "))
	}
	if len(e.clients) == 0 {
		for _, n := range e.layout.nodes[len(e.layout.voters()):] {
			for _, ip := range e.sys.addresses(ctx, n.host) {
				e.clients = addAddress(e.clients, n.id, ip.String())
			}
		}
	}
	e.printAuthorisation()
	if slices.ContainsFunc(listeners, func(l placed) bool { return l.kind == app }) {
		e.printf("  %s client add --token NAME # for each application that controls calls\n", e.linkctl(e.from.Node.APISocket))
	}
}

func (e *extension) printAuthorisation() {
	linkctl := e.linkctl(e.from.Node.APISocket)
	e.printf("\nAuthorise the clients that the cluster does not know yet:\n")
	for _, k := range e.clients {
		if name := e.clientAt(k.Addresses); name != "" {
			e.printf("  # client %s already has %s\n", name, strings.Join(k.Addresses, ","))
			continue
		}
		e.printf("  %s %s\n", linkctl, shell("client", "add", "--addresses", strings.Join(k.Addresses, ","), k.Name))
	}
	if len(e.clients) == 0 {
		e.printf("  %s client add --addresses IP NAME\n", linkctl)
	}
}

// clientAt returns the name of the cluster's client that has all of some addresses, or an empty string.
func (e *extension) clientAt(addresses []string) string {
	for _, k := range e.from.Clients {
		lacks := func(address string) bool { return !slices.Contains(k.Addresses, address) }
		if !slices.ContainsFunc(addresses, lacks) {
			return k.Name
		}
	}
	return ""
}
