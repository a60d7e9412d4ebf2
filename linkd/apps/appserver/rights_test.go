package appserver

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// sent runs a request, lets the switch confirm all that it causes, and returns that and the response.
func (r *rig) sent(request string, headers ...string) string {
	done := make(chan string, 1)
	go func() { done <- r.do(request, headers...) }()
	var all []string
	for pass(time.Millisecond); len(done) == 0; pass(time.Millisecond) {
		q := r.Done(succeeded())
		all = append(all, fmt.Sprint(q.Service, " ", q.First.GetDevice(), q.Group, q.Destination))
	}
	return strings.Join(append(all, <-done), ", ")
}

func TestClientJoinsOnlyItsGroups(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "7002", Kind: fsmpb.DeviceKind_ACD}}}}})
		r.Watch("7002")
		desk := r.client(&fsm.Client{Name: "desk", Dns: []string{"1001"}, Groups: []string{"7002"}})
		r.want(r.sent(`PUT /v1/agents/1001 {"state":"logged_on","group":"7002"}`, desk), "SET_AGENT_STATE 7002, 200")
		r.want(r.sent(`PUT /v1/agents/1001 {"state":"logged_on","group":"7003"}`, desk), "403", "groups", "!SET_AGENT_STATE")
		r.want(r.sent(`PUT /v1/agents/1001 {"state":"logged_off","group":"7003"}`, desk), "SET_AGENT_STATE 7003, 200")
		r.want(r.sent(`POST /v1/calls {"dn":"1001","to":"7003"}`, desk), "MAKE_CALL 7003, 200")
		r.event(fsmpb.EventType_QUEUED, "x", "7002")
		r.want(r.do("GET /v1/calls", desk), `"calls":[]`)
	})
}

func TestEndSparesOtherClientsDNs(t *testing.T) {
	for dns, want := range map[string]string{
		"1002":      "CLEAR_CONNECTION 1002, 200",
		"1002-1003": "CLEAR_CONNECTION 1002, CLEAR_CONNECTION 1003, 200",
		"100*":      "CLEAR_CALL 1001, 200",
		"":          "CLEAR_CALL 1001, 200",
	} {
		inBubble(t, func(r *rig) {
			token := r.client(&fsm.Client{Name: "desk", Dns: strings.Fields(dns)})
			for _, dn := range []string{"1001", "1002", "1003"} {
				r.event(fsmpb.EventType_DELIVERED, "x", dn)
				r.event(fsmpb.EventType_ESTABLISHED, "x", dn)
			}
			for _, want := range []string{want, "200"} { // the retry sends nothing
				if got := r.sent("POST /v1/calls/1/end", token, "Idempotency-Key: k"); !strings.HasPrefix(got, want) {
					t.Errorf("with dns %q: %s, want %s", dns, got, want)
				}
			}
		})
	}
}

func TestAPIUsesOnlyPublicCallIDs(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n1", WallMs: 1_800_000_000_000}}})
		token := r.client(&fsm.Client{Name: "crm"})
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		const id = "1800000000000001"
		r.want(r.do("GET /v1/calls/"+id), `200 {"id":"`+id)
		r.want(r.do("PATCH /v1/calls/"+id+`/data {"a":"b"}`, token), `"call":"`+id)
		for _, stale := range []uint64{1, r.View().Counters().Call} {
			r.want(r.do(fmt.Sprint("GET /v1/calls/", stale)), "404")
			r.want(r.do(fmt.Sprintf("POST /v1/calls/%d/end", stale), token), "404")
		}
		r.want(r.sent("POST /v1/calls/"+id+"/end", token), "CLEAR_CONNECTION 1001, 200")
	})
}
