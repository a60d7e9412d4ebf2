package driver

import "github.com/holdline/holdline/transport/ami/inventory"

// Inventory is the result of Protocol.Discover.
type Inventory struct {
	Devices []inventory.Device
	// Warnings explain why devices may be missing.
	Warnings []string
	// Doubts has the reason, by number, for each device that must not become a DN without a review. The
	// reason is empty if the device certainly belongs to another switch.
	Doubts map[string]string
}
