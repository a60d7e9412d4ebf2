package state

import (
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// clientCallKey sorts the calls that have had one ID by the time of its assignment.
func clientCallKey(c *fsmpb.ClientCallID) string {
	return DeviceKey(c.Switch, c.Id) + Sep + IDKey(c.Assigned) + IDKey(c.Call)
}

func (s *Data) clientCallIDChanged(old, c *fsmpb.ClientCallID) {
	if old != nil {
		s.clientCalls.delete(clientCallKey(old))
		s.clientCallOrder.delete(IDKey(old.Checked) + IDKey(old.Call))
	}
	if c != nil {
		s.clientCalls.put(clientCallKey(c), c.Call)
		s.clientCallOrder.put(IDKey(c.Checked)+IDKey(c.Call), c.Call)
	}
}

// ClientCallID is the ID that CSTA clients have for a call.
func (s *Data) ClientCallID(call uint64) string {
	if c, ok := s.ClientCallIDs.Get(call); ok {
		return c.Id
	}
	return Decimal(call)
}

// AssignedTo returns the call that was last assigned a client's call ID, or 0.
func (s *Data) AssignedTo(sw, id string) (call uint64) {
	prefix := DeviceKey(sw, id) + Sep
	s.clientCalls.m.walkText(prefix+":", descending, func(k string, last any) bool { // ':' sorts after the digits
		if strings.HasPrefix(k, prefix) {
			call = last.(uint64)
		}
		return false
	})
	return call
}

// CallOfClient is the inverse of ClientCallID; 0 if no call can have the ID. The call may have ended,
// or may never have existed.
func (s *Data) CallOfClient(sw, id string) uint64 {
	if call := s.AssignedTo(sw, id); call != 0 {
		return call
	}
	if call, err := strconv.ParseUint(id, 10, 64); err == nil && s.ClientCallIDs.At(call) == nil {
		return call
	}
	return 0
}

// LongestUnchecked returns the client call ID with the oldest check, or nil.
func (s *Data) LongestUnchecked() *fsmpb.ClientCallID {
	for _, call := range s.clientCallOrder.All() {
		return s.ClientCallIDs.At(call)
	}
	return nil
}
