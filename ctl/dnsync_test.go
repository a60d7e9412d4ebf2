package ctl

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// furtherDevice is a node that finds a new phone, and another device of DN 5000.
type furtherDevice struct {
	*fake
	apipbconnect.UnimplementedConfigurationHandler
}

func (furtherDevice) Discover(_ context.Context, q *connect.Request[apipb.DiscoverRequest]) (*connect.Response[apipb.DiscoverResponse], error) {
	r := &apipb.DiscoverResponse{Switch: "pbx1", Devices: []*apipb.DiscoveredDevice{{Id: "5001", Kind: "station", Aliases: []string{"bob"}}}}
	if !q.Msg.WithoutNewAliases {
		r.NewAliases = []*apipb.DiscoveredDevice{{Id: "5000", Aliases: []string{"ada-app"}}}
	}
	return connect.NewResponse(r), nil
}

func TestSyncAddsAliasesToExistingDNsUnlessOnlyNew(t *testing.T) {
	for line, addsAlias := range map[string]bool{"dn sync": true, "dn sync --only-new": false} {
		node := []string{serve(t, furtherDevice{fake: newFake()})}
		run(t, node, "dn", "add", "--switch", "pbx1", "5000", "kind=station").want(t, exitOK, "")
		run(t, node, strings.Fields(line)...).want(t, exitOK, "")
		stored := run(t, node, "dn", "export").out
		if !strings.Contains(stored, "5001,station,bob") || strings.Contains(stored, "5000,station,ada-app") != addsAlias {
			t.Errorf("after %s, the DNs are\n%s", line, stored)
		}
	}
}
