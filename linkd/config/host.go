package config

import (
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// host reports as errors what would keep the node from starting on this host, and as warnings what
// would leave it open or useless.
func (d *decoder) host(c *Config) {
	data := d.checkDataDir(c)
	d.checkAuthentication(c, data.Used)
	d.checkPorts(c, data.Running)
	if !data.Used { // afterwards the cluster has the clients
		d.checkAdmission(c)
	}
	d.checkFileModes(c)
	d.checkCertificateNames(c)
	d.checkTokenTransport(c, data.Used)
	if dir := filepath.Dir(c.Node.APISocket); c.Node.APISocket != "" && dir != filepath.Clean(c.Node.DataDir) {
		if _, err := os.Stat(dir); err != nil {
			d.warnf(d.at[&c.Node.APISocket], "api_socket cannot be opened: %v: create its directory", err)
		}
	}
	if h := c.HTTPS; h != nil {
		_, err := tlsfiles.Pair(h.Cert, h.Key)
		d.wrong(d.at[h], err)
	}
}

func (d *decoder) checkDataDir(c *Config) store.Contents {
	dir, at := c.Node.DataDir, d.at[&c.Node.DataDir]
	data, err := store.Inspect(dir)
	if err == nil && filepath.Clean(dir) != "/var/lib/holdline" { // the package's service creates it
		for err = store.Writable(dir); errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir); err = store.Writable(dir) {
			dir = filepath.Dir(dir)
		}
	}
	if err != nil && dir == "/var/lib" {
		d.warnf(at, "data_dir does not exist, and this user cannot create it: create it, or have the service manager do so")
	} else if err != nil {
		d.errorf(at, "data_dir cannot be used: %v", err)
	} else if data.Node != "" && data.Node != c.Node.ID {
		d.errorf(at, "data_dir belongs to node %s, but this node is %s: correct node.id or data_dir", data.Node, c.Node.ID)
	} else if data.Joined && store.Condemned(c.Node.DataDir) == "" {
		d.wrong(d.at[&c.Node.Role], store.CheckRole(data.Edge, c.IsEdge()))
	}
	return data
}

// checkAuthentication follows the daemon, which starts without a secret only if it has data or is
// declared insecure.
func (d *decoder) checkAuthentication(c *Config, hasData bool) {
	const (
		open   = "anyone who reaches raft_listen or api_listen could act as a node or an operator"
		remedy = "give every node the same secret (linkctl secret new) in cluster.secret_file or " + SecretVariable
	)
	switch at := d.at[&c.Cluster]; {
	case c.Unguarded() && !c.Node.Insecure && !hasData:
		d.errorf(at, "a new node does not start without a secret, because %s: %s, or set node.insecure = true", open, remedy)
	case c.Unguarded():
		d.warnf(at, "the node has no secret, so %s: %s", open, remedy)
	case c.OpensAPI():
		d.warnf(at, "the node has no secret, so anyone who reaches api_listen %s could act as an operator: listen on 127.0.0.1, or %s", c.Node.APIListen, remedy)
	case c.Node.Insecure && !c.OnOneHost():
		d.warnf(at, "insecure = true admits nodes without the secret: remove it once every node has the secret")
	}
}

// socket is a listen address. An invalid ip stands for a host name.
type socket struct {
	host string
	ip   netip.Addr
	port int
}

func socketOf(address string) socket {
	host, port, _ := net.SplitHostPort(address)
	s := socket{host: host}
	s.port, _ = strconv.Atoi(port)
	if ip, err := netip.ParseAddr(host); err == nil {
		s.ip = ip.Unmap()
	} else if host == "localhost" {
		s.ip = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return s
}

func (s socket) overlaps(o socket) bool {
	sameHost := s.host == o.host || s.ip.IsValid() && s.ip == o.ip
	return s.port != 0 && s.port == o.port && (sameHost || anyHost(s.host) || anyHost(o.host))
}

// checkPorts binds each address for a moment, unless the node is running and holds the ports itself.
func (d *decoder) checkPorts(c *Config, running bool) {
	all := c.listenAddresses()
	for i, l := range all {
		s, at := socketOf(*l.address), d.at[l.address]
		if j := slices.IndexFunc(all[:i], func(o listenAddress) bool { return s.overlaps(socketOf(*o.address)) }); j >= 0 {
			d.errorf(at, "%s %s has the port of %s %s: each needs its own", l.what, *l.address, all[j].what, *all[j].address)
			continue
		}
		if running {
			s.port = 0
		}
		probe, err := net.Listen("tcp", net.JoinHostPort(s.host, strconv.Itoa(s.port)))
		switch {
		case err == nil:
			_ = probe.Close()
		case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, fs.ErrPermission): // the service may fare better
			d.warnf(at, "%s cannot be opened now: %v", l.what, err)
		default:
			d.errorf(at, "%s %s is not an address of this host: %v", l.what, *l.address, err)
		}
	}
}

// checkAdmission warns of listeners on which no client block of the file can authenticate a client.
func (d *decoder) checkAdmission(c *Config) {
	check := func(block string, l *clients.Place, strangers clients.Strangers, t *clients.TLS) {
		admits := func(k auth.Known) bool {
			if len(k.Certificates) > 0 {
				return t != nil && t.CA != ""
			}
			return len(k.Addresses) > 0
		}
		if strangers != clients.ServeStrangers && !slices.ContainsFunc(c.Clients, admits) {
			d.warnf(d.at[&l.Address], "%s %q admits no client, because this file has no client block that applies to it: add a client block with addresses, or with certificates on a listener that has a tls ca; in a running cluster, run linkctl apply afterwards", block, l.Name)
		}
	}
	for _, l := range c.ClientPorts() {
		check(l.Block, l.Place, l.Strangers, l.TLS)
	}
	for i := range c.IVRs {
		l := &c.IVRs[i]
		check("ivr_listener", &l.Place, l.Strangers, l.TLS)
	}
	for i := range c.Apps {
		if l := &c.Apps[i]; !slices.ContainsFunc(c.Clients, func(k auth.Known) bool { return len(k.Tokens) > 0 }) {
			check("app_listener", &l.Place, l.Strangers, l.TLS)
		}
	}
}

// checkTokenTransport warns of tokens that cross the network unencrypted. The file names all clients
// only until the cluster has formed.
func (d *decoder) checkTokenTransport(c *Config, hasData bool) {
	tokens := hasData || c.IsEdge() || slices.ContainsFunc(c.Clients, func(k auth.Known) bool { return len(k.Tokens) > 0 })
	for i := range c.Apps {
		if l := &c.Apps[i]; tokens && l.TLS == nil && !ownHost(socketOf(l.Address).host) {
			d.warnf(d.at[&l.Address], "app_listener %q accepts tokens from other hosts without TLS, so they can be intercepted: add a tls block, or listen on 127.0.0.1", l.Name)
		}
	}
	for i := range c.Webhooks {
		w := &c.Webhooks[i]
		if u, err := url.Parse(w.URL); err == nil && u.Scheme == "http" && w.URLHasSecret() && !ownHost(u.Hostname()) {
			d.warnf(d.at[&w.URL], "the url of webhook %q holds a secret, which is sent without TLS: use https://", w.Name)
		}
	}
}

// checkFileModes warns of secrets, keys and passwords that every user of the host can read, or that any
// but their owner can change.
func (d *decoder) checkFileModes(c *Config) {
	if runtime.GOOS == "windows" {
		return
	}
	files := []string{c.Cluster.SecretFile}
	if c.TLS != nil {
		files = append(files, c.TLS.Key)
	}
	for _, cert := range c.ServerCertificates() {
		files = append(files, cert.Key)
	}
	for _, w := range c.Webhooks {
		files = append(files, w.SecretFile)
		if info, err := os.Stat(d.file); err == nil && w.URLHasSecret() && info.Mode().Perm()&0o026 != 0 {
			d.warnf(fileStart, "the url of webhook %q holds a secret, but other users can read or change this file (mode %04o): chmod 640, with the service's group", w.Name, info.Mode().Perm())
		}
	}
	for i := range c.Switches {
		own := c.Switches[i].nodeFiles()
		files = append(files, own["password_file"], own["token_file"], own["login_file"], own["tls_key"])
	}
	for _, l := range c.Listeners {
		files = append(files, l.LoginFile)
	}
	slices.Sort(files)
	for _, path := range slices.Compact(files) {
		if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o026 != 0 {
			d.warnf(fileStart, "%s holds a secret, but other users can read or change it (mode %04o): chmod 600", path, info.Mode().Perm())
		}
	}
}
