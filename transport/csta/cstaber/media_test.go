package cstaber

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/transport/csta"
)

// Decode leaves voice services to the relay; DecodeMedia reads them.
func TestMediaMessages(t *testing.T) {
	yes, duration := true, 5000
	at := csta.ConnectionID{CallID: "7", Device: csta.DeviceID{Value: "6000"}}
	for _, sent := range []csta.Message{
		&csta.PlayMessage{MessageToBePlayed: "welcome", OverConnection: at, Duration: &duration, Termination: &csta.TerminatingConditions{DTMFDigitDetected: &yes}},
		&csta.RecordMessage{CallToBeRecorded: at},
		&csta.Stop{Connection: at, MessageToBeStopped: "welcome"},
		&csta.Suspend{Connection: at},
		&csta.Resume{Connection: at},
		&csta.AssociateData{ExistingCall: at, CorrelatorData: []byte("ticket")},
	} {
		message, err := (&Endpoint{Framing: FramingNone}).Append(nil, 1, sent)
		if err != nil {
			t.Errorf("encode %s: %v", sent.Name(), err)
			continue
		}
		if m, err := new(Decoder).Decode(message); err != nil || !cmp.Equal(m, &csta.UnknownMessage{Root: sent.Name()}) {
			t.Errorf("Decode of %s: %#v, %v", sent.Name(), m, err)
		}
		if m, err := new(Decoder).DecodeMedia(message); err != nil || !cmp.Equal(m, sent) {
			t.Errorf("DecodeMedia of %s: %v (-sent +read):\n%s", sent.Name(), err, cmp.Diff(sent, m))
		}
	}
}

func TestMediaResponsesAndEventsAreEncoded(t *testing.T) {
	at := csta.ConnectionID{CallID: "7", Device: csta.DeviceID{Value: "6000"}}
	play := new(csta.PlayEvent)
	play.MonitorCrossRefID, play.Connection, play.Message = "1", at, "welcome"
	for _, sent := range []csta.Message{
		play, new(csta.PlayMessageResponse), &csta.RecordMessageResponse{ResultingMessage: "7"}, new(csta.StopResponse),
		new(csta.SuspendResponse), new(csta.ResumeResponse), new(csta.AssociateDataResponse),
	} {
		message, err := (&Endpoint{Framing: FramingNone}).Append(nil, 1, sent)
		if err != nil {
			t.Errorf("encode %s: %v", sent.Name(), err)
		} else if m, err := new(Decoder).DecodeMedia(message); err != nil || !cmp.Equal(m, sent) {
			t.Errorf("DecodeMedia of %s: %v (-sent +read):\n%s", sent.Name(), err, cmp.Diff(sent, m))
		}
	}
}
