package relay

import (
	"errors"
	"reflect"
	"testing"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

func delivered(monitor, call, other string) *csta.DeliveredEvent {
	e := &csta.DeliveredEvent{Connection: csta.Connection(call, "1001"), AlertingDevice: csta.Subject("1001"), OriginatingNIDConnection: csta.Connection(other, "9001")}
	e.MonitorCrossRefID, e.CallingDevice, e.CalledDevice = monitor, csta.Subject("5551230100"), csta.Subject("1001")
	e.LastRedirectionDevice, e.LocalConnectionInfo, e.Cause = csta.Redirection("7000"), csta.StateAlerting, csta.CauseNewCall
	e.UserData = []byte("account 4711")
	return e
}

// speakers are the two encodings. A BER frame without a prefix is its own body.
var speakers = []struct {
	name   string
	writer func() *Writer
	prefix int
}{
	{XML, func() *Writer { return new(Writer) }, csta.HeaderLen},
	{BER, func() *Writer { return &Writer{BER: Endpoint(BER, cstaber.FramingNone, "")} }, 0},
}

func bodyOf(t testing.TB, w *Writer, m csta.Message) (body []byte) {
	var err error
	if w.BER != nil {
		body, err = w.BER.Append(nil, 1, m)
	} else {
		body, err = csta.Append(nil, m, csta.Ed4)
	}
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// The switch's call 1 is our call 2 and its call 2 our call 1.
func TestEveryPairOfEncodingsTranslatesOverlappingIDs(t *testing.T) {
	for _, from := range speakers {
		for _, to := range speakers {
			cut, err := new(Cutter).Cut(bodyOf(t, from.writer(), delivered("2", "1", "2")), CutSecrets)
			if err != nil || !reflect.DeepEqual(cut.Calls, []string{"1", "2"}) || cut.Monitor != "2" {
				t.Fatalf("%s: %+v, %v", from.name, cut, err)
			}
			frame, err := to.writer().Append(nil, csta.EventInvokeID, "", cut.Text, &Values{Edition: csta.Ed4, IDs: []uint64{2, 1}, Monitor: "1"})
			if err != nil {
				t.Fatal(err)
			}
			if got, _, err := new(Decoder).Decode(frame[to.prefix:]); err != nil || !reflect.DeepEqual(got, delivered("1", "2", "1")) {
				t.Errorf("%s to %s: %+v, %v", from.name, to.name, got, err)
			}
		}
	}
}

func TestUnmodelledMessagesStayInTheirEncoding(t *testing.T) {
	for i, body := range []string{"<HookswitchEvent><monitorCrossRefID>1</monitorCrossRefID></HookswitchEvent>", "\xa1\x13\x02\x01\x01\x02\x01\x15\x30\x0b\x55\x01\x01\xa3\x06\xa3\x04\x63\x02\x87\x00"} {
		cut, err := new(Cutter).Cut([]byte(body), CutSecrets)
		if err != nil || cut.Name != "HookswitchEvent" {
			t.Fatalf("%+v, %v", cut, err)
		}
		for j, to := range speakers {
			_, err := to.writer().Append(nil, csta.EventInvokeID, "", cut.Text, &Values{Edition: csta.Ed4, Monitor: "5"})
			if i == j && err != nil || i != j && !errors.Is(err, cstaber.ErrNotCarried) {
				t.Errorf("%s to %s: %v", speakers[i].name, to.name, err)
			}
		}
	}
}

func TestInspectIsTheSameInBothEncodings(t *testing.T) {
	own, far := csta.Connection("7", "1001"), csta.DeviceID{Value: "2002"}
	for _, m := range []csta.Message{
		&csta.ConsultationCall{ExistingCall: own, ConsultedDevice: far},
		&csta.MakeCall{CallingDevice: csta.DeviceID{Value: "1001", TypeOfNumber: csta.DeviceNumber}, CalledDirectoryNumber: far},
		&csta.ReconnectCall{ActiveCall: own, HeldCall: csta.Connection("8", "1001")},
		&csta.SingleStepConferenceCall{ActiveCall: own, DeviceToJoin: far, ParticipationType: "silent"},
		&csta.SnapshotDevice{SnapshotObject: far},
	} {
		want := Inspect(bodyOf(t, speakers[0].writer(), m), "")
		if got := Inspect(bodyOf(t, speakers[1].writer(), m), ""); !reflect.DeepEqual(got, want) || len(got.Subjects) == 0 {
			t.Errorf("%s: %+v, in XML %+v", m.Name(), got, want)
		}
	}
}

// BenchmarkEvent measures the work per event that depends on the encoding.
func BenchmarkEvent(b *testing.B) {
	event, values := delivered("17", "4711", "4712"), &Values{Edition: csta.Ed4, IDs: []uint64{81234, 81235}, Monitor: "23"}
	for _, from := range speakers {
		// Two bodies alternate, so that no decoder can reuse its last result.
		bodies := [2][]byte{bodyOf(b, from.writer(), event), bodyOf(b, from.writer(), delivered("18", "4711", "4712"))}
		var cutter Cutter
		b.Run("receive/"+from.name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				SumEvent(bodies[i&1])
				_, _, _ = cutter.Decode(bodies[i&1])
				_, _ = cutter.Cut(bodies[i&1], CutSecrets)
			}
		})
		cut, _ := cutter.Cut(bodies[0], CutSecrets)
		for _, to := range speakers {
			b.Run("relay/"+from.name+"-to-"+to.name, func(b *testing.B) {
				w, out := to.writer(), []byte(nil)
				for i := uint64(0); b.Loop(); i++ {
					values.IDs[0] = 81234 + i&1
					out, _ = w.Append(out[:0], csta.EventInvokeID, csta.Declaration, cut.Text, values)
				}
			})
		}
	}
	var out []byte
	b.Run("model/xml", func(b *testing.B) {
		for e := new(csta.Encoder); b.Loop(); {
			shared, _ := e.EventXML(csta.Declaration, event, csta.Ed4)
			out, _ = shared.AppendFrame(out[:0], "23", csta.StateAlerting, false)
		}
	})
	b.Run("model/ber", func(b *testing.B) {
		for e := new(cstaber.Endpoint); b.Loop(); {
			shared, _ := cstaber.NewEvent(event, false)
			out, _ = e.AppendEvent(out[:0], shared, "23", csta.StateAlerting)
		}
	})
}
