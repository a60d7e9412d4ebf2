package servers

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// registrar is a server at which only some phones are registered.
type registrar struct {
	Connection
	phones []string
}

func (registrar) Info() driver.Info { return driver.Info{} }

func (registrar) Err() error                      { return nil }
func (r registrar) Registered(device string) bool { return slices.Contains(r.phones, device) }

func TestNewCallGoesWhereItsPhoneIsRegistered(t *testing.T) {
	c := &Conn{o: Options{View: fsm.New().View}, members: map[string]*member{
		"east": {link: "east", Connection: registrar{phones: []string{"both"}}},
		"west": {link: "west", Connection: registrar{phones: []string{"both", "moved"}}},
	}}
	for device, want := range map[string]string{"both": "east", "moved": "west", "nowhere": "east"} {
		m, _ := c.target(c.o.View(), &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: device})
		if m.link != want {
			t.Errorf("the call of %s goes to %s, want %s", device, m.link, want)
		}
	}
}
