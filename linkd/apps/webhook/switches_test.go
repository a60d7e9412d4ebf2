package webhook

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestWebhookOfAllSwitchesKeepsItsQueueAndGainsOthers(t *testing.T) {
	inBubble(t, func(*Options) {}, func(r *rig) {
		r.stop()
		o := &r.hooks.all[0]
		o.Switch, o.Switches = "", []string{"*"}
		r.lead()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "west"}}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "w", Switch: "west", Address: "w:1"}}}})
		subscriptions, queues := &fsmpb.Subscriptions{Node: "n1"}, ""
		for _, part := range o.Parts(r.View()) {
			subscriptions.Items, queues = append(subscriptions.Items, part.Subscription()), queues+" "+part.Name
		}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: subscriptions}})
		epoch := r.Must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "west", Link: "w", Node: "n1", Term: 1}}})
		r.Fact(ringing())
		f := ringing()
		f.Link, f.Epoch, f.Ordinal = "w", epoch, 1
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
		synctest.Sleep(2 * switchPoll)
		count := make(map[string]int)
		for _, body := range r.bodies {
			var e struct{ Switch, Type string }
			if json.Unmarshal([]byte(body), &e) == nil && e.Type == "call.ringing" {
				count[e.Switch]++
			}
		}
		if got := fmt.Sprint(count, queues, r.hooks.Troubles(true)); got != "map[pbx:1 west:1] crm crm@west[]" {
			t.Errorf("got %s", got)
		}
		if parts := (&Options{Name: "crm", Switch: "west"}).Parts(r.View()); parts[0].Name != "crm@west" {
			t.Errorf("for one switch again, it has the queue %s", parts[0].Name)
		}
	})
}

func ringing() *fsmpb.Fact {
	party := func(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }
	return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1001"}, Device: party("1001"), Calling: party("55"), Called: party("1001"),
	}}}
}
