package linkd

import (
	"context"

	"github.com/holdline/holdline/linkd/internal/vault"
)

// methodSecrets fetches secret values of relayed messages from the node that received them.
const methodSecrets = "secrets"

// openVault makes this node's vault and lets the other nodes fetch from it.
func (d *Daemon) openVault() {
	port := d.node.Port()
	d.vault = vault.New(d.c.Node.ID, func(ctx context.Context, node string, request []byte) ([]byte, error) {
		address, err := d.raftAddress(node)
		if err != nil {
			return nil, err
		}
		return port.Call(ctx, address, methodSecrets, request)
	})
	port.Handle(methodSecrets, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		return d.vault.Serve(request), nil
	})
}
