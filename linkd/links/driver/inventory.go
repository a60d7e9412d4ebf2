package driver

import "github.com/holdline/holdline/transport/ami/inventory"

// Inventory is the result of Protocol.Discover.
type Inventory struct {
	Devices  []inventory.Device
	Warnings []string // why devices may be missing
	// Doubts has the reason, by number, for each device that must not become a DN without a review. It is
	// empty for a device that is certain to be none of the switch's.
	Doubts map[string]string
}
