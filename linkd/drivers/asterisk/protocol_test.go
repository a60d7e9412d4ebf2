package asterisk

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// An Asterisk that shuts down refuses every action, Login too. That is no wrong password, after which a node waits
// for minutes.
func TestOnlyAWrongPasswordIsDenied(t *testing.T) {
	for says, denied := range map[string]bool{"Authentication failed": true, "Asterisk is shutting down": false} {
		here, there := net.Pipe()
		defer there.Close()
		go func() {
			fmt.Fprint(there, "Asterisk Call Manager/11.0.0\r\n")
			b := make([]byte, 4096)
			n, _ := there.Read(b)
			_, id, _ := strings.Cut(string(b[:n]), "ActionID: ")
			id, _, _ = strings.Cut(id, "\r\n")
			fmt.Fprintf(there, "Response: Error\r\nActionID: %s\r\nMessage: %s\r\n\r\n", id, says)
		}()
		_, err := open(t.Context(), &driver.Link{
			Name: "a", Address: "pbx:5038", State: recordedState{}, Logger: hclog.NewNullLogger(), Password: func() (string, error) { return "x", nil },
			Options: []*fsmpb.Option{{Name: "ami_user", Value: "cti"}},
			Dial:    func(context.Context, string) (net.Conn, error) { return here, nil },
		})
		if err == nil || errors.Is(err, driver.ErrDenied) != denied {
			t.Errorf("%s: %v", says, err)
		}
	}
}
