package ciscoserver

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/ged188"
)

// Requests that clients send while they start, and without whose responses they do not go on.

// configuration answers the configuration handshake, and reports whether m is part of it. Holdline
// has no Cisco configuration objects, so every key is zero and every upload is empty.
func (c *conn) configuration(m *ged188.Message) bool {
	switch m.Type {
	case ged188.TypeConfigRequestKeyEvent:
		var keys []ged188.Field
		for tag := ged188.TagServiceConfigKey; tag <= ged188.TagDeviceConfigKey; tag++ {
			keys = append(keys, ged188.Field{Tag: tag, Data: make([]byte, 8)})
		}
		c.send(ged188.TypeConfigKeyEvent, &ged188.ConfigStatus{Status: ged188.ConfigSuccess}, keys...)
	case ged188.TypeConfigRequestEvent:
		c.send(ged188.TypeConfigEndEvent, &ged188.ConfigStatus{Status: ged188.ConfigEmpty})
	default:
		return false
	}
	return true
}

// peripheralsSince is the version whose OPEN_CONF lists peripherals.
const peripheralsSince = 14

// peripheralFields lists the listener's switch as the only peripheral. An agent has one line.
func (c *conn) peripheralFields() []ged188.Field {
	if c.version < peripheralsSince {
		return nil
	}
	return []ged188.Field{
		ged188.Short(ged188.TagNumPeripherals, 1), ged188.Long(ged188.TagPeripheralID, c.peripheral), ged188.Short(ged188.TagMultilineAgentControl, 0),
	}
}

// reportedEvents are the call events that a device can produce.
const reportedEvents = ged188.MaskDequeued - 1 - ged188.MaskTranslationRoute

// queryDevice answers QUERY_DEVICE_INFO_REQ. The switch does not report a device's limits or
// features, so they are unknown or zero, as Unified CCX sends them.
func (c *conn) queryDevice(m *ged188.Message) ged188.Status {
	device := c.deviceIn(m.Fields)
	if device == "" {
		device = c.device
	}
	if device == "" {
		return ged188.RequiredDataMissing
	}
	c.fresh(m, auth.Object{Device: device}, nil, func(v *fsm.State) {
		if _, ok := v.Device(c.o.Switch, device); !ok {
			c.refuse(m.InvokeID, ged188.InvalidDevice)
			return
		}
		c.send(ged188.TypeQueryDeviceInfoConf, &ged188.DeviceInfo{
			InvokeID: m.InvokeID, PeripheralType: peripheralType, TypeOfDevice: ged188.None16, ClassOfDevice: ged188.None16,
			MaxActiveCalls: 1, MaxHeldCalls: ged188.None16, MaxDevicesInConference: ged188.None16,
			MakeCallSetup: ged188.AgentStates, CallEventsSupported: reportedEvents,
		})
	})
	return ged188.NoError
}
