package drill

import (
	"context"
	"fmt"

	"github.com/holdline/holdline/transport/switchsim/amiface"
)

// readAsterisk reads a simulated Asterisk's channels. A phone that is only off the hook has none, and a
// call waits in its queue until an agent has answered.
func (s Sides) readAsterisk(ctx context.Context) (*Truth, error) {
	// In this order what didn't change between two readings is as the second has it.
	var x amiface.Truth
	if err := s.get(ctx, "/ami", &x); err != nil {
		return nil, fmt.Errorf("read the simulated switch's state: %w", err)
	}
	t, err := s.readModel(ctx)
	if err != nil {
		return nil, err
	}
	parts := map[string][]part{} // by call
	for _, c := range x.Calls {
		for _, k := range c.Parts {
			parts[c.ID] = append(parts[c.ID], part{k.Device, string(k.State)})
		}
	}
	for i := range t.Calls {
		t.Calls[i].Connections = parts[t.Calls[i].ID]
	}
	t.Agents, t.tracking = nil, x.Tracking
	for _, a := range x.Agents {
		t.Agents = append(t.Agents, agent{a.Device, a.Device, a.Version, []agentGroup{{State: a.State}}})
	}
	return t, nil
}
