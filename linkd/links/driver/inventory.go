package driver

import "github.com/holdline/holdline/transport/ami/inventory"

// Inventory is the result of Protocol.Discover.
type Inventory struct {
	Devices  []inventory.Device
	Warnings []string // why devices may be missing
}
