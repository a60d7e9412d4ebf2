package operator

import (
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/operator/status"
)

// deviceStates are the conditions by which DNs can be listed, apart from agent states.
var deviceStates = []string{"in_service", "out_of_service", "in_call", "idle", "monitored", "unmonitored"}

// callsIn returns a filter for calls that have a connection in a state. "" matches all.
func callsIn(state string) (func(*fsm.Call) bool, error) {
	want, err := number(connectionStates, state, "state")
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	return func(c *fsm.Call) bool {
		return state == "" || slices.ContainsFunc(c.Connections, func(p *fsmpb.Connection) bool { return int32(p.State) == want })
	}, nil
}

// devicesIn returns a filter for devices in one of deviceStates, or with an agent in a
// state. "" matches all.
func (s *Service) devicesIn(v *fsm.State, state string) (func(*fsm.Device) bool, error) {
	if all := slices.Concat(deviceStates, agentStates[2:]); state != "" && !slices.Contains(all, state) {
		return nil, connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("state %q: use one of %s", state, strings.Join(all, ", ")))
	}
	partitioned := s.cutOff()
	return func(d *fsm.Device) bool {
		switch state {
		case "":
			return true
		case "in_service":
			return !partitioned && status.ServiceOf(v, d) == fsmpb.ServiceState_IN_SERVICE
		case "out_of_service":
			return partitioned || status.ServiceOf(v, d) == fsmpb.ServiceState_SERVICE_OUT
		case "in_call", "idle":
			return len(d.Calls) > 0 == (state == "in_call")
		case "monitored", "unmonitored":
			return v.Reported(d) == (state == "monitored")
		}
		for _, a := range d.Agents {
			if word(agentStates, a.State) == state {
				return true
			}
		}
		return false
	}, nil
}
