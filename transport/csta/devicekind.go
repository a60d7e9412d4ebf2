package csta

// String returns the element name of the alternative, or "" if it is absent.
func (k DeviceKind) String() string {
	switch k {
	case DeviceIdentifier:
		return "deviceIdentifier"
	case DeviceNotKnown:
		return "notKnown"
	case DeviceRestricted:
		return "restricted"
	case DeviceNotRequired:
		return "notRequired"
	case DeviceNotSpecified:
		return "notSpecified"
	}
	return ""
}
