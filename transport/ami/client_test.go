package ami

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// server is the far end of a connection: it answers each action by its name. "%" stands for the
// ActionID, "$" for the action's Value.
func server(t *testing.T, conn net.Conn, answers map[string]string) {
	say := func(text string) {
		_, _ = conn.Write([]byte(strings.ReplaceAll(text, "\n", "\r\n")))
	}
	say("Asterisk Call Manager/11.0.0\n")
	q := map[string]string{}
	for in := bufio.NewScanner(conn); in.Scan(); {
		if k, v, ok := strings.Cut(in.Text(), ": "); ok {
			q[k] = v
			continue
		}
		answer, ok := answers[q["Action"]]
		if !ok {
			t.Errorf("asked for %v", q)
		}
		say(strings.NewReplacer("%", q["ActionID"], "$", q["Value"]).Replace(answer))
	}
}

const (
	accepted = "Response: Success\nActionID: %\nMessage: Authentication accepted\n\n"
	booted   = "Event: FullyBooted\nTimestamp: 1797494365.000001\nStatus: Fully Booted\n\n"
	fenced   = "Response: Success\nActionID: %\n\nEvent: VarSet\nTimestamp: 1797494365.000002\nChannel: none\nVariable: HOLDLINE_FENCE\nValue: $\n\n"
)

// open logs in on a server, inside a bubble.
func open(t *testing.T, answers map[string]string) (*Client, error) {
	near, far := net.Pipe()
	t.Cleanup(func() { near.Close(); far.Close() })
	go server(t, far, answers)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	return Open(ctx, near, Options{User: "cti", Secret: "secret", Classes: []string{"call", "dialplan"}})
}

func TestLogin(t *testing.T) {
	for name, x := range map[string]struct{ login, setvar, want string }{
		"fine":            {accepted + booted, fenced, ""},
		"wrong secret":    {"Response: Error\nActionID: %\nMessage: Authentication failed\n\n", fenced, "log in as cti: refused: Authentication failed"},
		"shuts down":      {"Response: Error\nActionID: %\nMessage: Asterisk is shutting down\n\n", fenced, "log in as cti: refused: Asterisk is shutting down"},
		"never boots":     {accepted, fenced, "fully booted"},
		"no fence":        {accepted + booted, "Response: Success\nActionID: %\n\n", "read = dialplan"},
		"fence forbidden": {accepted + booted, "Response: Error\nActionID: %\nMessage: Permission denied\n\n", "Permission denied"},
		"no timestamp":    {accepted + "Event: FullyBooted\n\n", strings.ReplaceAll(fenced, "Timestamp", "X"), "timestampevents"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, err := open(t, map[string]string{"Login": x.login, "Setvar": x.setvar})
				if x.want == "" && (err != nil || c.Version != "11.0.0") || x.want != "" && (err == nil || !strings.Contains(err.Error(), x.want)) {
					t.Errorf("%v, want %q", err, x.want)
				}
				if errors.Is(err, ErrDenied) != (name == "wrong secret") {
					t.Errorf("taken for a wrong secret, or not for one: %v", err)
				}
			})
		})
	}
}

// Answers, lists and fences stand where Asterisk wrote them among the events; who still waits when
// the connection ends is told.
func TestClientKeepsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := open(t, map[string]string{
			"Login": accepted + booted, "Setvar": fenced, "Hangup": "Event: Hangup\nCause: 16\n\nResponse: Error\nActionID: %\nMessage: No such channel\n\n\n", "Never": "",
			"Status": "Event: Hold\n\nResponse: Success\nActionID: %\nEventList: start\n\nEvent: Status\nActionID: %\n\nEvent: Status\nActionID: %\n\nEvent: StatusComplete\nActionID: %\nEventList: Complete\n\nEvent: Unhold\n\n",
		})
		if err != nil {
			t.Fatal(err)
		}
		var told []string
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = c.Run(func(m *Message) { told = append(told, m.Event()) }, func(error) {})
		}()
		note := func(what string) func(Answer, error) {
			return func(a Answer, err error) {
				if errors.Is(err, ErrRefused) {
					what += " refused"
				} else if errors.Is(err, ErrClosed) {
					what += " too late"
				}
				told = append(told, what+strings.Repeat("+", len(a.Rows)))
			}
		}
		for _, name := range []string{"Status", "Hangup", "Never"} {
			if err := c.Ask(NewAction(name), note(name)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if err := c.Fence(func(err error) { note("fence")(Answer{}, err) }); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		c.Close()
		<-ended
		if want := []string{"Hold", "Status++", "Unhold", "Hangup", "Hangup refused", "VarSet", "fence", "Never too late"}; !slices.Equal(told, want) {
			t.Errorf("told %q, want %q", told, want)
		}
		if err := c.Ask(NewAction("Ping"), note("ping")); !errors.Is(err, ErrClosed) {
			t.Errorf("asked on a closed connection: %v", err)
		}
	})
}

// Tenants share a connection, so one's headers could otherwise become part of another's action.
func TestPartlyWrittenActionClosesTheConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		c := &Client{conn: near, o: Options{WriteTimeout: time.Second}, asked: make(map[string]*asked)}
		go func() { _, _ = far.Read(make([]byte, 5)) }()
		if err := c.Ask(NewAction("Hangup"), nil); err == nil {
			t.Fatal("an action that was not read completely has no error")
		}
		if err := c.Ask(NewAction("Ping"), nil); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("the next action fails with %v, want a closed connection", err)
		}
	})
}
