package setup

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdline/holdline/transport/ami/inventory"
)

// hasSeparateServers reports whether each of the switch's addresses is a server with calls of its own.
func (d *draft) hasSeparateServers() bool {
	return d.listsDNs() && len(d.links) > 1 && !d.SameServer
}

// servers returns one address of each server.
func (d *draft) servers() []string {
	if d.hasSeparateServers() {
		return d.links
	}
	return d.links[:1]
}

// printServers states how several addresses were understood.
func (d *draft) printServers() {
	if d.hasSeparateServers() {
		d.printf("The %d addresses are separate servers of one PBX, and each needs the same login and settings\n"+
			"(docs/guides/redundant-pbx.md). For several addresses of one server, use --same-server.\n", len(d.links))
	}
}

// withOtherServers logs in to each further server, and adds the devices that the first one lacks. A
// failure is only a warning, because a redundant PBX works without one of its servers.
func (d *draft) withOtherServers(ctx context.Context, devices []inventory.Device, read func(address string) ([]inventory.Device, error)) ([]inventory.Device, error) {
	known := make(map[string]bool)
	for _, address := range d.servers()[1:] {
		for _, device := range devices {
			known[device.Number] = true
		}
		more, err := read(address)
		if ctx.Err() != nil {
			return nil, errCancelled
		}
		if err != nil {
			d.printf("Warning: the server at %s was not listed: %v\n", address, err)
			continue
		}
		more = slices.DeleteFunc(more, func(device inventory.Device) bool { return known[device.Number] })
		d.printf("The server at %s accepts the login too.\n", address)
		devices = append(devices, more...)
	}
	return devices, nil
}

// asteriskDevices returns the tenant's devices on all servers, given its lists on the first.
func (d *draft) asteriskDevices(ctx context.Context, first inventory.Lists) ([]inventory.Device, error) {
	return d.withOtherServers(ctx, first.Devices(), func(address string) ([]inventory.Device, error) {
		lists, err := d.readLists(ctx, address)
		if err != nil || d.DNs != "" {
			return nil, err
		}
		tenant, err := d.selectTenant(lists, d.Context)
		return tenant.Devices(), err
	})
}

// freeSWITCHDevices returns the tenant's devices on all servers, given the first one's devices and core UUID.
func (d *draft) freeSWITCHDevices(ctx context.Context, first []inventory.Device, core string) ([]inventory.Device, error) {
	addresses := map[string]string{core: d.links[0]}
	return d.withOtherServers(ctx, first, func(address string) ([]inventory.Device, error) {
		t, err := d.readTenant(ctx, address)
		if err != nil {
			return nil, err
		}
		if same := addresses[t.Core]; same != "" {
			return nil, fmt.Errorf("it is the same FreeSWITCH as %s: correct the address, or use --same-server", same)
		}
		addresses[t.Core] = address
		return devicesOf(t), nil
	})
}
