package freeswitch

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// channelOf returns the ID of a device's only channel.
func (d *desk) channelOf(device string) (id string) {
	d.c.WithEventLock(func() {
		for _, c := range d.c.Model.Channels {
			if c.Device == device {
				id = c.ID
			}
		}
	})
	return id
}

// setVariable sets the response to a query of a device's channel.
func (d *desk) setVariable(device, name, value string) {
	d.answers["uuid_getvar "+d.channelOf(device)+" "+name] = value
}

func TestOnlyThePhoneEndsItsOwnHold(t *testing.T) {
	const notify = "uuid_phone_event <101> talk"
	for name, x := range map[string]struct{ remote, local, want string }{
		"key":                           {"a=sendonly", "a=recvonly", notify},
		"key without media":             {"a=inactive", "a=inactive", notify},
		"key of an old phone":           {"c=IN IP4 0.0.0.0", "a=sendrecv", notify},
		"uuid_hold":                     {"a=recvonly", "a=sendonly", "uuid_hold off <101>"},
		"uuid_hold, answered otherwise": {"a=inactive", "a=sendonly", "uuid_hold off <101>"},
	} {
		atMark(t, "inbound-hold", "held", func(d *desk) {
			d.setVariable("101", remoteSDP, x.remote)
			d.setVariable("101", localSDP, x.local)
			if sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL})); sent != x.want {
				t.Errorf("%s: sent %q, want %q", name, sent, x.want)
			}
		})
	}
}

func TestRequestFromAKeyHoldNeedsThePhonesResume(t *testing.T) {
	for _, service := range []fsmpb.Service{fsmpb.Service_RETRIEVE_CALL, fsmpb.Service_CONSULTATION_CALL} {
		for _, obeys := range []bool{false, true} {
			atMark(t, "inbound-hold", "held", func(d *desk) {
				d.setVariable("101", remoteSDP, "a=sendonly")
				sent := d.start(d.order("101", &fsmpb.Request{Service: service, Destination: "102"}))
				if sent != "uuid_phone_event <101> talk" || d.outcome() != nil {
					t.Errorf("%s: sent %q, outcome %v", service, sent, d.outcome())
				}
				if obeys {
					d.send("Event-Name: CHANNEL_UNHOLD\nUnique-ID: " + d.channelOf("101"))
				}
				time.Sleep(resumeWait)
				sent, outcome := d.named(d.sent()), d.outcome()
				var isRight bool
				switch {
				case !obeys:
					isRight = sent == "" && outcome.GetValue() == "invalidConnectionState" && calls(d.c) == "101=hold"
				case service == fsmpb.Service_RETRIEVE_CALL:
					isRight = sent == "" && outcome.GetResult() == fsmpb.OutcomeResult_DONE
				default:
					isRight = strings.Contains(sent, "loopback/102")
				}
				if !isRight {
					t.Errorf("%s, obeyed %t: sent %.80q, outcome %v", service, obeys, sent, outcome)
				}
			})
		}
	}
}

func TestReconnectFromAKeyHoldKeepsTheConsultationUnlessThePhoneResumes(t *testing.T) {
	atMark(t, "consultation-by-program", "consulting", func(d *desk) {
		order := d.order("101", &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL})
		phone := d.channelOf("101")
		d.send("Event-Name: CHANNEL_HOLD\nUnique-ID: " + phone + "\nChannel-Call-State: HELD")
		d.answers["uuid_dump "+phone] = "Unique-ID: " + phone + "\nChannel-Call-State: HELD\n"
		d.setVariable("101", remoteSDP, "a=sendonly")
		sent := d.start(order)
		time.Sleep(resumeWait)
		if sent += d.named(d.sent()); sent != "uuid_phone_event <101> talk" || d.outcome().GetValue() != "invalidConnectionState" {
			t.Errorf("sent %q, outcome %v; want only the NOTIFY, and a refusal", sent, d.outcome())
		}
	})
}
