package amilink

import (
	"cmp"
	"context"
	"errors"
	"net"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/setting"
	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// discover implements driver.Protocol.Discover.
func discover(ctx context.Context, l *driver.Link, contexts []string) (none driver.Inventory, err error) {
	own := setting.Of[Settings](l.Options)
	o := ami.Options{User: own.User}
	o.Secret, err = l.Password()
	if err != nil {
		return none, err
	}
	o.TLS, err = l.TLS(own.TLS, own.CA)
	if err != nil {
		return none, err
	}
	if o.TLS != nil {
		host, _, _ := net.SplitHostPort(l.Address) // the setting's form has one
		o.TLS.ServerName = cmp.Or(o.TLS.ServerName, host)
	}
	conn, err := l.Dial(ctx, l.Address)
	if err != nil {
		return none, err
	}
	rows, err := inventory.Read(ctx, conn, o)
	l.ReportLogin(err, ami.ErrDenied)
	if err != nil {
		return none, err
	}
	rows, err = tenantRows(rows, contexts, own.Context)
	return driver.Inventory{Devices: rows.Devices()}, err
}

// tenantRows selects the requested contexts, or else the switch's own. That one may have no hints, as
// FreePBX's from-internal, and then stands for the whole PBX.
func tenantRows(rows inventory.Lists, requested []string, own string) (inventory.Lists, error) {
	if len(requested) > 0 {
		return rows.OfTenant(requested)
	}
	tenant, err := rows.OfTenant([]string{own})
	if errors.Is(err, inventory.ErrNoHints) {
		return rows.OfTenant(nil)
	}
	return tenant, err
}
