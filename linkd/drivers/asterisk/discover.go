package asterisk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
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
	tenant, err := tenantRows(rows, contexts, own.Context)
	if err != nil {
		return none, err
	}
	found := driver.Inventory{Devices: tenant.Devices()}
	if len(contexts) == 0 {
		contexts = []string{own.Context}
	}
	queues := rows.UnassignedQueues(contexts)
	if l.State != nil {
		found.Doubts = newOwnership(l, &own, rows).doubts(found.Devices, queues)
	}
	if len(queues) > 0 {
		found.Warnings = append(found.Warnings, fmt.Sprintf("no member shows the tenant of the queues %q: import only those of this tenant", queues))
	}
	return found, nil
}

// tenantRows selects the requested contexts, or else the switch's own. That one may have no hints, as
// FreePBX's from-internal, and then stands for the whole PBX.
func tenantRows(rows inventory.Lists, requested []string, own string) (inventory.Lists, error) {
	if len(requested) > 0 {
		return rows.OfTenant(requested)
	}
	tenant, err := rows.OfTenant([]string{own})
	if !errors.Is(err, inventory.ErrNoHints) {
		return tenant, err
	}
	tenant, err = rows.OfTenant(nil)
	if err != nil { // tenants have the same extensions, and their hints in contexts of their own
		return rows.OfTenant(rows.HintContexts(own))
	}
	return tenant, nil
}
