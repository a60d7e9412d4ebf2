package linkd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/access"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/diagnose"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/node"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/page"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/tlsfiles"
)

// operatorsWay is the tunnel's name by which nodes reach each other's operators' API: their
// ports know them, and it has to know nobody but operators. No link can have this name.
const operatorsWay = "operators' API"

// operators is what answers them.
func (d *Daemon) operators(others *others) *operator.Service {
	n := d.node
	return operator.New(operator.Options{
		NodeID: d.c.Node.ID, Edge: d.c.IsEdge(), Version: Version(), BootID: n.Port().BootID(), Replica: served{d}, Log: served{d}, Raft: func() operator.Raft { return d.plane.Load().group.Late() }, Leading: func() bool { return d.plane.Load().group.Role().Leading() },
		CutOff:  func() bool { return d.node.Role().Isolated() && d.alone() == nil },
		Members: d.members, Formed: n.Formed, DataRejected: n.DataRejected, Stranded: node.Stranded, Remove: d.node.Members().Remove, Probe: d.probe, Lag: d.lag, Ready: d.notReady, Findings: func() []*apipb.Finding { return d.checks.Findings() }, NoLeader: func() *apipb.AlarmInfo { return d.alarms.NoLeader() },
		DiskStalled: func() *apipb.AlarmInfo { return d.alarms.DiskStalled() },
		Links:       d.linkInfos, SwitchLink: func(link string) error { return d.plane.Load().links.Switch(link) }, RestartLink: func(link string) error { return d.plane.Load().links.Restart(link) }, Failover: d.failover.Last,
		Timing: d.c.Node.Timing, Placement: d.c.Cluster.Placement, PreferredSite: d.c.Cluster.PreferredSite, EntryBytes: d.c.Limits.EntryBytes,
		Trace: d.trace, Logbook: d.book, Files: d.files, Reload: d.requestReload,
		NotApplied: func(file *config.Shared) []string { return d.current.Load().NotApplied(file) },
		Discover: func(ctx context.Context, sw string, contexts []string) (driver.Inventory, error) {
			return d.plane.Load().links.Discover(ctx, sw, contexts)
		},
		Dial: others.operator, Pin: d.pin, Secrets: d.secrets, Activity: &d.activity, Logger: d.log.Named("api"),
	})
}

// serveAPI answers operators.
func (d *Daemon) serveAPI(ctx context.Context, p *ports) error {
	guard, err := access.New(access.Options{NodeID: d.c.Node.ID, Replica: served{d}, Log: served{d}, Leaderless: func() bool { return !roleServed{d}.LeaderKnown() }, OpenToAll: d.openToAll, Secrets: d.secrets, Activity: &d.activity, Metrics: d.registry, Logger: d.log.Named("api")})
	if err != nil {
		return err
	}
	ways := []net.Listener{d.inbox}
	if p.socket != nil {
		ways = append(ways, p.socket)
	}
	return api.Serve(ctx, p.api, d.service, api.ServerConfig{
		TLS: func() *tls.Config {
			if d.openToAll() {
				return nil
			}
			return d.speak()
		},
		Ways: ways, Admit: guard.Admit, Interceptors: []connect.Interceptor{guard.Actions(), api.Shared(access.Sees), access.Hides()}, Pages: page.Handler("cluster.html", d.operatorsAt), Logger: d.log.Named("api"),
	})
}

// operatorsAt are the addresses of all nodes' operators' APIs.
func (d *Daemon) operatorsAt() (addresses []string) {
	for n := range d.node.Replica().View().Nodes() {
		if n.ApiAddress != "" {
			addresses = append(addresses, n.ApiAddress)
		}
	}
	return addresses
}

// openToAll tells whether whoever reaches the operators' API may do all, without TLS: this node
// has nothing to show.
func (d *Daemon) openToAll() bool { return d.shown == nil }

// pin is what tokens have of the key that all nodes show.
func (d *Daemon) pin() ([]byte, error) {
	switch {
	case d.shown == nil:
		return nil, errors.New("this node's API has no authentication, so tokens have no effect: " + diagnose.SecretRemedy)
	case d.c.HTTPS != nil || d.c.TLS != nil:
		return nil, nil
	}
	return api.Pin(d.shown.Now()[0].Leaf), nil
}

// followSecrets follows the fingerprints of the cluster secrets; nil if the node has none.
func (d *Daemon) followSecrets() (access.Secrets, error) {
	from := d.c.Secret()
	if from == nil {
		return nil, nil
	}
	var files []string
	if from.File != "" {
		files = []string{from.File}
	}
	latest, err := tlsfiles.Follow(hclog.NewNullLogger(), from.Fingerprints, files...) // the Raft port logs each change
	return latest.Now, err
}

// shows follows what this node shows to operators; nil if its file names nothing. Behind a certificate
// of its own is the key of the cluster's secret: tokens that were made before name it.
func (d *Daemon) shows() (*tlsfiles.Latest[[]tls.Certificate], error) {
	cert, key, secret := "", "", d.c.Secret()
	switch {
	case d.c.HTTPS != nil:
		cert, key = d.c.HTTPS.Cert, d.c.HTTPS.Key
	case d.c.TLS != nil:
		cert, key = d.c.TLS.Cert, d.c.TLS.Key
	case secret == nil:
		return nil, nil
	}
	files := []string{cert, key}
	if secret != nil {
		files = append(files, secret.File)
	}
	return tlsfiles.Follow(d.log, func() (all []tls.Certificate, err error) {
		if cert != "" {
			own, err := tlsfiles.Pair(cert, key)
			if err != nil {
				return nil, err
			}
			all = append(all, own)
		}
		if secret != nil {
			pinned, err := secret.ForOperators()
			if err != nil {
				return nil, err
			}
			all = append(all, pinned...)
		}
		return all, nil
	}, slices.DeleteFunc(files, func(f string) bool { return f == "" })...)
}

// speak has operators shown the key that their token names, if there is one; else the first of a
// kind that they take.
func (d *Daemon) speak() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		all := d.shown.Now()
		for i := range all {
			if api.PinnedName(api.Pin(all[i].Leaf)) == hello.ServerName {
				return &all[i], nil
			}
		}
		for i := range all {
			if all[i].Leaf == nil || all[i].Leaf.PublicKeyAlgorithm != x509.Ed25519 || slices.Contains(hello.SignatureSchemes, tls.Ed25519) {
				return &all[i], nil
			}
		}
		return &all[0], nil
	}}
}

// tunnel leads to another node's operators' API.
func (d *Daemon) tunnel(ctx context.Context, raftAddress string) (net.Conn, error) {
	return d.node.Port().Tunnel(ctx, raftAddress, operatorsWay)
}

// others asks the other nodes' operators' API, through their Raft ports.
type others struct{ client, direct *http.Client }

func newOthers(tunnel func(ctx context.Context, raftAddress string) (net.Conn, error)) *others {
	o := &others{api.Plain(func(ctx context.Context, _, address string) (net.Conn, error) { return tunnel(ctx, address) }), api.Plain(nil)}
	if t, ok := o.client.Transport.(*http.Transport); ok { // requests would keep a dead connection in use
		t.HTTP2 = &http.HTTP2Config{SendPingTimeout: 2 * time.Second, PingTimeout: 4 * time.Second}
	}
	return o
}

func (o *others) operator(n *fsm.Node) apipbconnect.OperatorClient {
	if n.Level < fsm.LevelOperators { // such a release has no tunnel, and serves its API without TLS
		return apipbconnect.NewOperatorClient(o.direct, "http://"+n.ApiAddress, connect.WithGRPC())
	}
	return api.NewNodeClient(o.client, "http://"+n.RaftAddress, connect.WithGRPC())
}

func (o *others) close() {
	o.client.CloseIdleConnections()
	o.direct.CloseIdleConnections()
}

// https has the health port speak TLS, if the file has a certificate for it.
func (d *Daemon) https(l net.Listener) net.Listener {
	if d.c.HTTPS == nil {
		return l
	}
	return tls.NewListener(l, d.speak())
}
