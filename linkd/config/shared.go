package config

import (
	"context"
	"reflect"

	"github.com/holdline/holdline/linkd/apps/appserver"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/clients/ivr"
	"github.com/holdline/holdline/linkd/clients/registrar"
)

// Shared is what a file says of that which all nodes have in common. What it doesn't speak of
// is nil.
type Shared struct {
	Clients  []auth.Known `hcl:"client,block"`
	Switches []Switch     `hcl:"switch,block"`
	Limits   *Limits      `hcl:"limits,block"`
	Timers   *Timers      `hcl:"timers,block"`
}

// Shared is what the file says of that which all nodes have in common.
func (c *Config) Shared() *Shared {
	return &Shared{Clients: c.Clients, Switches: c.Switches, Limits: &c.Limits, Timers: &c.Timers}
}

// nodeFile is a whole file of a node's, of which only Shared counts.
type nodeFile struct {
	Shared    `hcl:",inline"`
	Node      *Node                   `hcl:"node,block"`
	TLS       *TLS                    `hcl:"tls,block"`
	HTTPS     *HTTPS                  `hcl:"https,block"`
	Cluster   *Cluster                `hcl:"cluster,block"`
	Listeners []cstaserver.Options    `hcl:"csta_listener,block"`
	Cisco     []ciscoserver.Options   `hcl:"cisco_listener,block"`
	IVRs      []ivr.Options           `hcl:"ivr_listener,block"`
	Apps      []appserver.Options     `hcl:"app_listener,block"`
	Webhooks  []webhook.Options       `hcl:"webhook,block"`
	SIP       []registrar.Options     `hcl:"sip_listener,block"`
	SIPCheck  *registrar.CheckOptions `hcl:"sip_check,block"`
	Alarms    *Alarms                 `hcl:"alarms,block"`
}

// ParseShared reads the cluster-wide blocks of a file, which may be a whole node's file. Its
// error is of type Errors.
func ParseShared(name string, src []byte) (*Shared, error) {
	s, _, err := ReadShared(context.Background(), name, src)
	return s, err
}

// ReadShared is ParseShared with warnings and cancellation. It accepts every value that the
// cluster can store. Its error is of type Errors, or ctx.Err().
func ReadShared(ctx context.Context, name string, src []byte) (s *Shared, warnings []Error, err error) {
	d := newDecoder(ctx, name)
	d.lenient = true
	file := d.read(src)
	var n nodeFile
	if len(d.errs) == 0 {
		d.body(file, reflect.ValueOf(&n).Elem(), "", fileStart)
	}
	if len(d.errs) == 0 && ctx.Err() == nil {
		d.checkShared(&Config{Clients: n.Clients, Switches: n.Switches})
	}
	if len(n.Clients)+len(n.Switches) == 0 && n.Limits == nil && n.Timers == nil { // such as a failed backup
		d.warnf(fileStart, "the file has no client, switch, limits or timers block, so there is nothing to apply")
	}
	switch {
	case ctx.Err() != nil:
		return nil, nil, ctx.Err()
	case len(d.errs) > 0:
		return nil, nil, d.errs.sorted()
	}
	return &n.Shared, d.allWarnings(), nil
}
