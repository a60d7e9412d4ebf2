package daemon

import (
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers"
)

// protocolTraits returns what the listeners must know of the drivers, so that they need not import them.
func protocolTraits() auth.Protocols {
	traits := make(auth.Protocols)
	for _, p := range drivers.All {
		traits[p.Name] = auth.Traits{GlobalQueues: p.GlobalQueues, Softswitch: p.Softswitch}
	}
	return traits
}
