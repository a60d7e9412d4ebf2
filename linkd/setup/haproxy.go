package setup

import (
	"bytes"
	"context"
	_ "embed"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/config"
)

// haproxyConfig is the file of HAProxy's own service.
const haproxyConfig = "/etc/haproxy/haproxy.cfg"

// proxyCAFile is where a proxy finds the CA of the nodes' https blocks.
const proxyCAFile = "/etc/haproxy/ca.pem"

//go:embed haproxy.cfg.tmpl
var haproxyTemplate string

// proxySection is HAProxy's listen section for one CSTA or Cisco listener. Applications and IVRs get none,
// because they choose another node themselves.
type proxySection struct {
	Name, Bind, Source string
	// CAFile is set if the health checks use HTTPS.
	CAFile  string
	Servers []proxyServer
}

type proxyServer struct {
	ID, Address string
	HealthPort  int
}

// parseProxies reads the addresses of proxies, and drops repeated ones. A site is allowed, and unused.
func parseProxies(text string) (hosts []string, err error) {
	for _, item := range list(text) {
		at, err := parseLocation(item)
		if err != nil {
			return nil, err
		}
		if _, err := netip.ParseAddr(at.host); err != nil || at.port != 0 {
			return nil, invalid("the nodes recognise a proxy by its IP address: replace %q with one, without a port", item)
		}
		if !slices.Contains(hosts, at.host) {
			hosts = append(hosts, at.host)
		}
	}
	return hosts, nil
}

// setProxies records the hosts that run HAProxy.
func (l *layout) setProxies(text string) (err error) {
	l.proxies, err = parseProxies(text)
	if err != nil {
		return err
	}
	for _, host := range l.proxies {
		switch {
		case l.inPlace:
			return invalid("HAProxy protects clients only if the nodes have hosts of their own: use --hosts")
		case isLoopback(host):
			return invalid("HAProxy cannot reach the nodes from %s: use its host's own address", host)
		case l.hasNodeOn(host):
			return invalid("%s runs a node, whose ports HAProxy would need: use the client's host, or another near it", host)
		}
	}
	return nil
}

func (l *layout) proxyFile(host string) string {
	return filepath.Join(l.dir, "haproxy-"+strings.ReplaceAll(host, ":", "-"), "haproxy.cfg")
}

// proxyFiles returns the configuration of each proxy. All voters are assumed to have the ports of c.
func (l *layout) proxyFiles(c *config.Config) (files []file, err error) {
	if len(l.proxies) == 0 {
		return nil, nil
	}
	if err := checkProxyCanServe(c); err != nil {
		return nil, err
	}
	t, err := template.New("haproxy.cfg").Parse(haproxyTemplate)
	if err != nil {
		return nil, err
	}
	for _, host := range l.proxies {
		var text bytes.Buffer
		if err := t.Execute(&text, l.proxySections(c, host)); err != nil {
			return nil, err
		}
		files = append(files, file{l.proxyFile(host), text.Bytes()})
	}
	return files, nil
}

func checkProxyCanServe(c *config.Config) error {
	if len(c.ClientPorts()) == 0 {
		return invalid("HAProxy serves CSTA and Cisco clients, but the nodes have no such listener: add one, or omit the proxy")
	}
	if host, _ := splitAddress(c.Node.HTTPListen); isLoopback(host) {
		return invalid("HAProxy cannot check the nodes' health at %s: change http_listen in each voter's file", c.Node.HTTPListen)
	}
	for _, l := range c.Listeners {
		if l.Serve == clients.ServeLeader {
			return invalid(`HAProxy also sends clients to followers: set serve = "any" in csta_listener %q of each voter's file`, l.Name)
		}
	}
	return nil
}

func (l *layout) proxySections(c *config.Config, host string) (sections []proxySection) {
	_, healthPort := splitAddress(c.Node.HTTPListen)
	for _, listener := range c.ClientPorts() {
		_, port := splitAddress(listener.Address)
		section := proxySection{Name: listener.Name, Bind: joinAddress(host, port), Source: bracketed(host)}
		if c.HTTPS != nil {
			section.CAFile = proxyCAFile
		}
		for _, n := range l.voters() {
			if n.role != witness {
				section.Servers = append(section.Servers, proxyServer{n.id, joinAddress(n.host, port), healthPort})
			}
		}
		sections = append(sections, section)
	}
	return sections
}

// trustProxies returns the text of c with CSTA and Cisco listeners that accept PROXY headers from more hosts.
func trustProxies(text []byte, c *config.Config, hosts []string) ([]byte, error) {
	f, err := parseText(text)
	if err != nil {
		return nil, err
	}
	for _, l := range c.ClientPorts() {
		var trusted []string
		if l.Proxies != nil {
			trusted = l.Proxies.From
		}
		missing := without(hosts, trusted...)
		if len(missing) == 0 {
			continue
		}
		body := f.Body().FirstMatchingBlock(l.Block, []string{l.Name}).Body()
		block := body.FirstMatchingBlock("proxy_protocol", nil)
		if block == nil {
			block = body.AppendNewBlock("proxy_protocol", nil)
		}
		setList(block.Body(), "from", slices.Concat(trusted, missing))
		text = f.Bytes()
	}
	return text, nil
}

// printProxyStart prints the commands that start the proxies. They append to HAProxy's file, which may
// already serve others.
func (r *run) printProxyStart(l *layout) {
	if len(l.proxies) == 0 {
		return
	}
	sudo := r.sudo(true)
	start := func(path string) string {
		return strings.Join([]string{
			sudo + shell("haproxy", "-c", "-f", haproxyConfig, "-f", path),
			sudo + "tee -a " + haproxyConfig + " <" + shell(path) + " >/dev/null",
			sudo + "systemctl enable haproxy",
			sudo + "systemctl reload-or-restart haproxy",
		}, " && ")
	}
	r.printf("Install HAProxy on %s, then add its configuration:\n", strings.Join(l.proxies, " and "))
	for _, host := range l.proxies {
		if r.sys.isLocal(host) {
			r.printf("  %s\n", start(l.proxyFile(host)))
			continue
		}
		const staged = "holdline-haproxy.cfg"
		r.printf("  %s\n", copyAndRun(l.proxyFile(host), host, staged, start(staged)))
	}
}

// addProxies writes the configuration of proxies for a running cluster.
func (e *extension) addProxies(ctx context.Context) error {
	l := e.layout
	files, err := l.proxyFiles(e.from)
	if err != nil {
		return err
	}
	if err := e.write(ctx, l, nil, files); err != nil {
		return err
	}
	e.printf("\nOn each voter's host in turn, accept the proxy. That node's CSTA and Cisco clients reconnect:\n")
	e.printf("  %s%s\n\n", e.sudo(true), shell("linkd", "edit", "--add-proxy", strings.Join(l.proxies, ",")))
	if e.from.HTTPS != nil {
		e.printf("The health checks use HTTPS. Copy the certificate of that CA to %s on each proxy's host.\n", proxyCAFile)
	}
	e.printProxyStart(l)
	e.printf("\n")
	for _, host := range l.proxies {
		for _, section := range l.proxySections(e.from, host) {
			e.printf("HAProxy serves listener %s at %s.\n", section.Name, section.Bind)
		}
	}
	e.printAuthorisation()
	return nil
}

// addProxy has the node's listeners accept the proxies of the flag.
func (e *editor) addProxy() error {
	hosts, err := parseProxies(e.changes.Proxy)
	if err != nil {
		return err
	}
	if len(e.file.ClientPorts()) == 0 {
		return invalid("the node has no CSTA or Cisco listener: add one with --add-listener")
	}
	e.text, err = trustProxies(e.text, e.file, hosts)
	return err
}
