package drill

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/holdline/holdline/transport/switchsim"
)

// Truth is what the simulated switch says of itself (its GET /truth).
type Truth struct {
	Calls []struct {
		ID          string
		Linkage     string
		Version     uint64
		Connections []part
	}
	Ended []struct {
		ID, Linkage, Reason, Into string
	}
	Agents  []agent
	Devices []struct{ ID string }
	Names   map[string][]string

	HidesCallers bool `json:"hides_callers"`

	users    map[string]bool   // whose parts it tells; nil: everybody's
	tracking map[string]string // of a BroadWorks: tracking ID → call, of calls that are over as well
}

func (s Sides) readModel(ctx context.Context) (*Truth, error) {
	var t Truth
	if err := s.get(ctx, "/truth", &t); err != nil {
		return nil, fmt.Errorf("read the simulated switch's state: %w", err)
	}
	if t.HidesCallers { // who is outside has a trunk's name at best
		t.tellsOwnUsers()
		for i, c := range t.Calls {
			t.Calls[i].Connections = slices.DeleteFunc(c.Connections, func(x part) bool { return !t.tells(x.Device) })
		}
	}
	return &t, nil
}

// part is a device's part in a call.
type part struct{ Device, State string }

type agent struct {
	ID, Device string
	Version    uint64
	Groups     []agentGroup
}

type agentGroup struct{ Group, State string }

// tellsOwnUsers: of parties outside the switch tells nobody.
func (t *Truth) tellsOwnUsers() {
	t.users = map[string]bool{}
	for _, d := range t.Devices {
		t.users[d.ID] = true
	}
}

// tells tells whether the switch tells how a device's part is.
func (t *Truth) tells(device string) bool { return t.users == nil || t.users[device] }

func (s Sides) inject(ctx context.Context, f switchsim.Fault) error {
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	if err := ask(ctx, s.client, http.MethodPost, "http://"+s.Switch+"/fault/"+f.Kind, bytes.NewReader(body), nil); err != nil {
		return fmt.Errorf("inject a fault into the switch: %w", err)
	}
	return nil
}

// get reads a JSON document from the switch's control port.
func (s Sides) get(ctx context.Context, path string, into any) error {
	return ask(ctx, s.client, http.MethodGet, "http://"+s.Switch+path, nil, into)
}

// ask sends a request, by default with http.DefaultClient, and decodes the response if into is not nil.
func ask(ctx context.Context, client *http.Client, method, url string, body io.Reader, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return err
	}
	resp, err := cmp.Or(client, http.DefaultClient).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 1024))
		return fmt.Errorf("%s: %s: %s", url, resp.Status, text)
	}
	if into == nil {
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(into)
}
