package linkd

import (
	"context"
	"net"

	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet"
)

// dialer opens connections to nodes and switches. It does not wait for DNS.
func (d *Daemon) dialer() func(ctx context.Context, address string) (net.Conn, error) {
	return d.names.Dialer(d.host.Connect)
}

// dialled lists the addresses that this node may have to dial in a failover.
func (d *Daemon) dialled() (addresses []string) {
	for _, m := range d.members() {
		address, _ := raftnet.SplitDisk(string(m.Address))
		addresses = append(addresses, address)
	}
	for l := range d.node.Replica().View().Links() {
		if !l.Disabled && !d.c.IsEdge() {
			addresses = append(addresses, l.Address)
		}
	}
	return addresses
}

func (d *Daemon) dnsFindings() []*apipb.Finding {
	trouble := d.names.Trouble()
	if trouble == "" {
		return nil
	}
	return []*apipb.Finding{operator.DNSFailing.Finding(operator.OK, d.c.Node.ID,
		"check the host's DNS servers: a restart or an address change needs them", "is using cached DNS addresses: %s", trouble)}
}
