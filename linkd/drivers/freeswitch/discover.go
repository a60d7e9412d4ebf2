package freeswitch

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/internal/setting"
	ami "github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/esl"
	"github.com/holdline/holdline/transport/esl/inventory"
)

// discover implements driver.Protocol.Discover. The switch's domain selects the tenant.
func discover(ctx context.Context, l *driver.Link, _ []string) (found driver.Inventory, err error) {
	password, err := l.Password()
	if err != nil {
		return found, err
	}
	secure, err := l.TLS(false, "")
	if err != nil {
		return found, err
	}
	conn, err := l.Dial(ctx, l.Address)
	if err != nil {
		return found, err
	}
	if secure != nil {
		host, _, _ := net.SplitHostPort(l.Address) // the setting's form has one
		secure.ServerName = cmp.Or(secure.ServerName, host)
		conn = tls.Client(conn, secure)
	}
	own := setting.Of[Settings](l.Options)
	tenant, err := inventory.Read(ctx, conn, inventory.Options{Password: password, Domain: own.Domain, Context: own.Context})
	l.ReportLogin(err, esl.ErrPassword)
	if err != nil {
		return found, err
	}
	for _, number := range tenant.Stations {
		found.Devices = append(found.Devices, ami.Device{Number: number, Kind: "station", DisplayName: tenant.DisplayNames[number]})
	}
	for _, name := range tenant.Queues {
		for _, full := range []string{name + "@" + tenant.Domain, name + "@" + tenant.Context} {
			if softswitch.ProvisionedDN(l, full) != "" {
				name = full
			}
		}
		found.Devices = append(found.Devices, ami.Device{Number: name, Kind: "acd"})
	}
	if tenant.NoCallCenter {
		found.Warnings = []string{"no queues are listed, because FreeSWITCH has not loaded mod_callcenter"}
	}
	return found, tenant.Empty()
}
