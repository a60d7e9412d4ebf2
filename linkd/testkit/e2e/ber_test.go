package e2e

import (
	"bufio"
	"bytes"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// vendors is an unknown parameter, and extensions with private data that is no OCTET STRING.
const vendors = "\x9f\x63\x03new\x7e\x07\xa1\x05\xa4\x03\x80\x01\x2a"

// withVendors appends vendors to the innermost of the elements that end a short message.
func withVendors(t testing.TB, message []byte, depth int) []byte {
	message = append(bytes.Clone(message), vendors...)
	end := len(message) - len(vendors)
	for at := 0; depth > 0; {
		size := int(message[at+1])
		if size+len(vendors) >= 0x80 {
			t.Errorf("% x is too long for this test", message)
			break
		}
		if at += 2; at+size < end {
			at += size
		} else {
			message[at-1], depth = byte(size+len(vendors)), depth-1
		}
	}
	return message
}

func framed(message []byte) []byte {
	return append([]byte{byte(len(message) >> 8), byte(len(message))}, message...)
}

// vendorsSwitch stands before a BER link. It adds vendors to each HeldEvent, and records requests.
type vendorsSwitch struct {
	mu       sync.Mutex
	requests []byte
}

func (v *vendorsSwitch) before(t *testing.T, on platform.Platform, address string) string {
	l, err := platform.ListenAny(on)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	pass := func(to, from net.Conn, edit func([]byte) []byte) {
		defer to.Close()
		for in := bufio.NewReader(from); ; {
			frame, err := cstaber.FramingLength.ReadFrame(in, nil)
			if err != nil {
				return
			}
			_, _ = to.Write(framed(edit(frame[2:])))
		}
	}
	go func() {
		for node, err := l.Accept(); err == nil; node, err = l.Accept() {
			pbx, err := on.Dialer("").DialContext(t.Context(), "tcp", address)
			if err != nil {
				_ = node.Close()
				continue
			}
			go pass(pbx, node, func(message []byte) []byte {
				v.mu.Lock()
				defer v.mu.Unlock()
				v.requests = append(v.requests, message...)
				return message
			})
			go pass(node, pbx, func(message []byte) []byte {
				if m, err := new(cstaber.Decoder).Decode(message); err == nil && m.Name() == "HeldEvent" {
					return withVendors(t, message, 4)
				}
				return message
			})
		}
	}()
	return l.Addr().String()
}

// A BER client and an XML client control the two ends of a call on a relayed BER switch.
func TestBERSwitchWithClientsOfBothEncodings(t *testing.T) { testbed.Run(t, testBothEncodings) }

func testBothEncodings(t *testing.T, bed *testbed.Bed) {
	var pbx vendorsSwitch
	r := start(t, bed, drill.SceneOptions{BER: true, Settings: "relay = true\n", Through: func(a string) string { return pbx.before(t, bed, a) }})
	xml := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.1", 4)
	xml.monitor(t, "1002")

	nc := r.connect(t, r.followers()[0].CSTA[drill.BERListener], "")
	defer nc.Close()
	in, e := bufio.NewReader(nc), cstaber.Endpoint{Framing: cstaber.FramingNone}
	encode := func(m csta.Message) []byte {
		message, err := e.Append(nil, 1, m)
		if err != nil {
			t.Fatal(err)
		}
		return message
	}
	// exchange sends a message and skips what precedes the expected one.
	exchange := func(message []byte, expected string) (csta.Message, []byte) {
		t.Helper()
		_ = nc.SetDeadline(time.Now().Add(patience))
		if message != nil {
			_, _ = nc.Write(framed(message))
		}
		for {
			frame, err := cstaber.FramingLength.ReadFrame(in, nil)
			if err != nil {
				t.Fatalf("wait for %s: %v", expected, err)
			}
			m, err := new(cstaber.Decoder).Decode(frame[2:])
			if _, failed := m.(*csta.CSTAErrorCode); err != nil || failed {
				t.Fatalf("wait for %s: %v, %v", expected, m, err)
			}
			if m.Name() == expected {
				return m, frame
			}
		}
	}
	exchange(encode(&cstaber.AssociateRequest{Versions: cstaber.Edition2}), "SystemStatus")
	exchange(encode(&csta.MonitorStart{MonitorObject: csta.MonitorObject{DeviceObject: csta.DeviceID{Value: "1001"}}}), "MonitorStartResponse")

	m, _ := exchange(encode(&csta.MakeCall{
		CallingDevice: csta.DeviceID{Value: "1001"}, CalledDirectoryNumber: csta.DeviceID{Value: "1002"}, AutoOriginate: "doNotPrompt",
	}), "MakeCallResponse")
	own := m.(*csta.MakeCallResponse).CallingDevice
	xml.event(t, "DeliveredEvent", "1002")
	xml.must(t, "AnswerCall", conn("callToBeAnswered", own.CallID, "1002"))
	exchange(nil, "EstablishedEvent")

	m, frame := exchange(withVendors(t, encode(&csta.HoldCall{CallToBeHeld: own}), 2), "HeldEvent")
	if held := m.(*csta.HeldEvent).HeldConnection; held != own || !bytes.HasSuffix(frame, []byte(vendors)) {
		t.Errorf("the event is about %v, not %v, or lacks the vendor's parameters: % x", held, own, frame)
	}
	pbx.mu.Lock()
	if n := bytes.Count(pbx.requests, []byte(vendors)); n != 1 {
		t.Errorf("the vendor's parameters reached the switch %d times", n)
	}
	pbx.mu.Unlock()
	xml.event(t, "HeldEvent", "1002")
	r.noViolations(t)
	exchange(encode(new(cstaber.ReleaseRequest)), "ReleaseResponse")
}
