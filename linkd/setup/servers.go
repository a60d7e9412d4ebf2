package setup

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/transport/ami/inventory"
)

// topology is the result of comparing the addresses of a softswitch.
type topology int

const (
	uncompared topology = iota
	oneServer
	severalServers
)

// serverAccess reads the servers of one protocol.
type serverAccess struct {
	// devices logs in and lists the tenant's devices.
	devices func(address string) ([]inventory.Device, error)
	// same reports whether two addresses that have been listed lead to one server.
	same func(a, b string) (bool, error)
}

// needsTopology reports whether the flags leave open how many servers the addresses lead to.
func (d *draft) needsTopology() bool { return d.listsDNs() && len(d.links) > 1 && !d.SameServer }

// hasSeparateServers reports whether each of the switch's addresses is a server with calls of its own.
func (d *draft) hasSeparateServers() bool { return d.needsTopology() && d.topology != oneServer }

// servers returns one address of each server.
func (d *draft) servers() []string {
	if d.hasSeparateServers() {
		return d.links
	}
	return d.links[:1]
}

// printTopology states how the switch's addresses were understood.
func (d *draft) printTopology() {
	switch {
	case d.Island:
		d.printIsland()
	case !d.needsTopology():
	case d.topology == oneServer:
		d.printf("The %d addresses lead to one server, so they are redundant links to it.\n", len(d.links))
	case d.topology == severalServers:
		d.printf("The addresses lead to separate servers of one PBX, and each needs the same login and settings\n" +
			"(docs/guides/redundant-pbx.md).\n")
	default:
		d.printf("Assuming that the %d addresses are separate servers of one PBX, each with the same login and settings\n"+
			"(docs/guides/redundant-pbx.md). Only a login to each (--probe) can verify that.\n"+
			"For several addresses of one server, use --same-server.\n", len(d.links))
	}
}

// withOtherServers logs in at each further address, decides the topology, and adds the devices that the
// first server lacks. A failure is only a warning, because a redundant PBX works without one of its servers.
func (d *draft) withOtherServers(ctx context.Context, devices []inventory.Device, access serverAccess) ([]inventory.Device, error) {
	if !d.needsTopology() {
		return devices, nil
	}
	distinct, duplicates := []string{d.links[0]}, 0
	for _, address := range d.links[1:] {
		more, err := access.devices(address)
		if ctx.Err() != nil {
			return nil, errCancelled
		}
		if err != nil {
			d.printf("Warning: the server at %s was not listed: %v\n", address, err)
			continue
		}
		devices = withNewDevices(devices, more)
		switch same, err := access.findSame(distinct, address); {
		case ctx.Err() != nil:
			return nil, errCancelled
		case err != nil:
			d.printf("Warning: the server at %s was not compared with the others: %v\n", address, err)
		case same != "":
			d.printf("%s is the same %s as %s.\n", address, products[d.protocol].name, same)
			duplicates++
		default:
			d.printf("The server at %s accepts the login too.\n", address)
			distinct = append(distinct, address)
		}
	}
	if len(distinct) > 1 {
		d.topology = severalServers
	} else if duplicates == len(d.links)-1 {
		d.topology = oneServer
	}
	return devices, nil
}

// findSame returns the candidate that leads to the same server as address, or "".
func (s serverAccess) findSame(candidates []string, address string) (string, error) {
	for _, candidate := range candidates {
		same, err := s.same(candidate, address)
		if err != nil {
			return "", err
		}
		if same {
			return candidate, nil
		}
	}
	return "", nil
}

// withNewDevices appends those of more whose numbers devices lacks.
func withNewDevices(devices, more []inventory.Device) []inventory.Device {
	known := make(map[string]bool)
	for _, device := range devices {
		known[device.Number] = true
	}
	return append(devices, slices.DeleteFunc(more, func(device inventory.Device) bool { return known[device.Number] })...)
}

// asteriskDevices returns the tenant's devices on all servers, given its lists on the first.
func (d *draft) asteriskDevices(ctx context.Context, first inventory.Lists) ([]inventory.Device, error) {
	return d.withOtherServers(ctx, first.Devices(), serverAccess{
		devices: func(address string) ([]inventory.Device, error) {
			lists, err := d.readLists(ctx, address)
			if err != nil || d.DNs != "" {
				return nil, err
			}
			tenant, err := d.selectTenant(lists, d.Context)
			return tenant.Devices(), err
		},
		same: func(a, b string) (bool, error) { return d.isSameAsterisk(ctx, a, b) },
	})
}

// freeSWITCHDevices returns the tenant's devices on all servers, given the first one's devices and core UUID.
func (d *draft) freeSWITCHDevices(ctx context.Context, first []inventory.Device, core string) ([]inventory.Device, error) {
	cores := map[string]string{d.links[0]: core}
	return d.withOtherServers(ctx, first, serverAccess{
		devices: func(address string) ([]inventory.Device, error) {
			t, err := d.readTenant(ctx, address)
			if err != nil {
				return nil, err
			}
			cores[address] = t.Core
			return devicesOf(t), nil
		},
		same: func(a, b string) (bool, error) {
			if cores[a] == "" || cores[b] == "" {
				return false, errors.New("FreeSWITCH reports no core UUID")
			}
			return cores[a] == cores[b], nil
		},
	})
}
