package cstaserver

import (
	"bufio"
	"encoding/hex"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// berClient speaks BER with two-byte lengths.
type berClient struct {
	t  *testing.T
	nc net.Conn
	in *bufio.Reader
	e  cstaber.Endpoint
}

func (n *node) berClient(t *testing.T, from string) *berClient {
	nc := n.dial(from)
	t.Cleanup(func() { _ = nc.Close() })
	return &berClient{t: t, nc: nc, in: bufio.NewReader(nc)}
}

func (c *berClient) write(frame []byte, err error) {
	c.t.Helper()
	if err == nil {
		_, err = c.nc.Write(frame)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *berClient) send(invoke uint16, m csta.Message) { c.write(c.e.Append(nil, invoke, m)) }

func (c *berClient) raw(digits string) {
	message, err := hex.DecodeString(strings.ReplaceAll(digits, " ", ""))
	c.write(append([]byte{0, byte(len(message))}, message...), err)
}

// next returns the next message and its bytes; nil at the end of the connection.
func (c *berClient) next() (csta.Message, string) {
	c.t.Helper()
	_ = c.nc.SetReadDeadline(time.Now().Add(10 * time.Minute))
	frame, err := c.e.Framing.ReadFrame(c.in, nil)
	if err == io.EOF {
		return nil, ""
	}
	if err != nil {
		c.t.Fatal(err)
	}
	_, message := c.e.Receive(frame)
	m, err := new(cstaber.Decoder).Decode(message)
	if err != nil {
		c.t.Fatal(err)
	}
	return m, hex.EncodeToString(message)
}

func (c *berClient) expect(want ...csta.Message) {
	c.t.Helper()
	for _, w := range want {
		if got, _ := c.next(); !reflect.DeepEqual(got, w) {
			c.t.Fatalf("got %T %+v, want %T %+v", got, got, w, w)
		}
	}
}

func (c *berClient) associate(user, password string) {
	c.t.Helper()
	c.send(0, &cstaber.AssociateRequest{Versions: cstaber.Edition2 | cstaber.Edition4, User: user, Password: password})
	c.expect(&cstaber.AssociateResponse{Versions: cstaber.Edition4}, &csta.SystemStatus{SystemStatus: csta.StatusNormal})
}

func (c *berClient) monitor(device string) string {
	c.t.Helper()
	c.send(1, &csta.MonitorStart{MonitorObject: csta.MonitorObject{DeviceObject: csta.DeviceID{Value: device, TypeOfNumber: csta.DeviceNumber}}})
	m, _ := c.next()
	response, ok := m.(*csta.MonitorStartResponse)
	if !ok {
		c.t.Fatalf("MonitorStart: %+v", m)
	}
	return response.MonitorCrossRefID
}

func TestBERSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.Watch("1000")
		c := start(t, cl, Options{Encoding: "ber", DeviceIDs: "number", StatusFirst: true}).berClient(t, tserver1)
		time.Sleep(time.Second) // the listener must not speak first
		c.associate("", "")
		ref := c.monitor("1000")

		for request, reject := range map[string]string{
			"a10b 020107 020102 3003 4b0107": "a406020107810102", // mistyped argument
			"a109 020108 02027530 0500":      "a406020108810101", // unknown operation
		} {
			c.raw(request)
			if _, got := c.next(); got != reject {
				t.Errorf("%s: got %s, want %s", request, got, reject)
			}
		}

		cl.delivered("s1", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		m, _ := c.next()
		want := csta.ConnectionID{CallID: "1", Device: csta.DeviceID{Value: "1000", TypeOfNumber: csta.DeviceNumber}}
		if e, ok := m.(*csta.DeliveredEvent); !ok || e.MonitorCrossRefID != ref || e.Connection != want || e.LocalConnectionInfo != csta.StateAlerting {
			t.Errorf("event: %+v", m)
		}

		c.send(0, new(cstaber.ReleaseRequest))
		c.expect(new(cstaber.ReleaseResponse), nil)
	})
}

func TestBERAssociationIsRefused(t *testing.T) {
	logins := filepath.Join(t.TempDir(), "logins")
	if err := os.WriteFile(logins, []byte("# T-Servers\r\nts1:one:two\r\nts2:three\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	rejected := func(versions cstaber.Versions, diagnostic int) csta.Message {
		return &cstaber.AssociateResponse{Result: cstaber.RejectedPermanent, Diagnostic: diagnostic, Versions: versions}
	}
	synctest.Test(t, func(t *testing.T) {
		n := start(t, newCluster(t, "1000"), Options{Encoding: "ber", LoginFile: logins})
		for _, x := range [][2]csta.Message{
			{&cstaber.AssociateRequest{}, rejected(cstaber.Edition2, cstaber.AuthenticationRequired)},
			{&cstaber.AssociateRequest{User: "ts1", Password: "three"}, rejected(cstaber.Edition2, cstaber.AuthenticationFailure)},
			{&cstaber.AssociateRequest{User: "ts2", Password: "three", Versions: 2}, rejected(0, cstaber.ContextNotSupported)},
			{&csta.SnapshotDevice{SnapshotObject: csta.DeviceID{Value: "1000"}}, new(cstaber.Abort)},
		} {
			c := n.berClient(t, tserver1)
			c.send(1, x[0])
			c.expect(x[1], nil)
		}
		xml := n.berClient(t, tserver1)
		xml.write(csta.AppendMessage(nil, 1, "", new(csta.RequestSystemStatus), csta.Ed4))
		xml.expect(new(cstaber.Abort), nil)

		n.berClient(t, tserver1).associate("ts1", "one:two")
	})
}

func TestBERRequestsNeedTheSameRights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := relayedCluster(t, "1000", "2001")
		cl.name("some", tserver1, []string{"monitor", "control"}, []string{"1000"})
		cl.delivered("s1", "2000", "2001", "2001", fsmpb.ConnectionState_ALERTING)
		c := start(t, cl, Options{Encoding: "ber"}).berClient(t, tserver1)
		c.associate("", "")
		// The call of another device hides behind an implicit tag.
		c.send(2, &csta.ConsultationCall{ExistingCall: csta.Connection("1", "2001"), ConsultedDevice: csta.DeviceID{Value: "1000"}})
		c.expect(csta.NewError(csta.ErrorOperation, "privilegeViolationSpecifiedDevice"))
		// GetDisplay has no form in the model, and this switch speaks XML.
		c.raw("a111 020103 02020107 3008 3006 800431303030")
		c.expect(csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported))
	})
}
