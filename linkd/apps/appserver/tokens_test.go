package appserver

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"google.golang.org/protobuf/proto"
)

const bearer = "Authorization: Bearer "

var allRights = []string{"monitor", "control", "delegate"}

// delegate creates a short-lived token, and returns the header that presents it.
func (r *rig) delegate(parent, body string) string {
	r.t.Helper()
	var created createdToken
	text, ok := strings.CutPrefix(r.do("POST /v1/tokens "+body, parent), "200 ")
	if !ok || json.Unmarshal([]byte(text), &created) != nil {
		r.t.Fatalf("create a token for %s: %s", body, text)
	}
	return bearer + created.Token
}

// changeClient replaces the block of the client crm.
func (r *rig) changeClient(c *fsm.Client) {
	c.Name, c.Tokens = "crm", []string{"crm"}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}})
}

func (r *rig) provision(id string, kind fsmpb.DeviceKind) {
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: id, Kind: kind}}}}})
	r.Watch(id)
}

func (rd *reader) isClosed() bool {
	pass(checkEvery)
	rd.mu.Lock()
	defer rd.mu.Unlock()
	return rd.closed
}

func TestCreatingATokenNeedsItsRight(t *testing.T) {
	inBubble(t, func(r *rig) {
		const create = `POST /v1/tokens {"dn":"1001"}`
		r.want(r.do(create), "401")
		r.want(r.do(create, r.client(&fsm.Client{Name: "plain"})), "403", "may not delegate")
		r.want(r.do(create, r.client(&fsm.Client{Name: "empty", May: []string{"delegate"}})), "403", "may not monitor or control")
		reader := r.client(&fsm.Client{Name: "reader", May: []string{"monitor", "delegate"}})
		r.want(r.do(create, reader), "200", `"may":["monitor"]`)
		r.want(r.do(`POST /v1/tokens {"dn":"1001","may":["monitor","control"]}`, reader), "403", "may not control")
		r.want(r.do(create, r.delegate(r.client(&fsm.Client{Name: "crm", May: allRights}), `{"dn":"1001"}`)), "403", "cannot create tokens")
	})
}

func TestTokenRequestStaysWithinItsParent(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.provision("1700", fsmpb.DeviceKind_ACD)
		crm := r.client(&fsm.Client{Name: "crm", May: allRights, Dns: []string{"1001", "1500-1999", "2*"}, Destinations: []string{"1000-1999", "+49*", "112"}})
		for body, want := range map[string]string{
			`{"dn":"1001","expires_in":43200}`: "200",
			`{"dn":"1501"}`:                    "200",
			`{"dn":"1001","destinations":["+4930*","+49*","+491234","112","1100-1200"]}`: "200",
			`{"dn":"1002"}`:                              "403 not among the DNs",
			`{"dn":"1700"}`:                              "403 not an agent's DN",
			`{"dn":"2*"}`:                                "403 not an agent's DN",
			`{"dn":"1500-1999"}`:                         "403 not an agent's DN",
			`{"dn":"25550100"}`:                          "403 not an agent's DN",
			`{"dn":"1001","destinations":["+4*"]}`:       "403 +4*",
			`{"dn":"1001","destinations":["*"]}`:         "403 not within",
			`{"dn":"1001","destinations":["1000*"]}`:     "403 1000*",
			`{"dn":"1001","destinations":["1900-2100"]}`: "403 1900-2100",
			`{"dn":"1001","destinations":["+49@host"]}`:  "403 +49@host",
			`{"dn":"1001","destinations":["1200-1100"]}`: "400 destinations",
			`{"dn":"1001","destinations":[""]}`:          "400 destinations",
			`{"dn":"1001","destinations":[` + strings.Repeat(`"112",`, maxDestinations) + `"112"]}`: "400 destinations",
			`{}`:                               "400 dn is required",
			`{"dn":"1001","expires_in":43201}`: "400 expires_in",
			`{"dn":"1001","expires_in":0}`:     "400 expires_in",
			`{"dn":1001}`:                      "400 dn must be a string, not a JSON number",
			`{"dn":"1001","expires_in":"1h"}`:  "400 expires_in must be an integer",
			`{"dn":"1001","may":[]}`:           "400 may",
			`{"dn":"1001","may":["delegate"]}`: "400 may",
			`{"dn":"1001","dns":["1002"]}`:     "400 dns",
		} {
			status, text, _ := strings.Cut(want, " ")
			if got := r.do("POST /v1/tokens "+body, crm); !strings.HasPrefix(got, status) || !strings.Contains(got, text) {
				t.Errorf("%.90s: %s, want %s", body, got, want)
			}
		}
	})
}

func TestShortLivedTokenHasOneDN(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.provision("7001", fsmpb.DeviceKind_ACD)
		crm := r.client(&fsm.Client{Name: "crm", May: allRights, Dns: []string{"1001", "1002", "7001"}})
		ada := r.delegate(crm, `{"dn":"1001"}`)
		events := r.stream("?access_token=" + strings.TrimPrefix(ada, bearer))
		r.event(fsmpb.EventType_DELIVERED, "x", "1002")
		r.event(fsmpb.EventType_DELIVERED, "y", "1001")
		r.wantEvents(events, "reset:start started:2 ringing:2")
		r.want(r.do("GET /v1/calls", ada), `"id":"2"`, `!"id":"1"`)
		r.want(r.do("GET /v1/calls?dn=1002", ada), "403", "DNs of the token for DN 1001")
		r.want(r.sent("POST /v1/calls/1/answer", ada), "404", "!ANSWER_CALL")
		r.want(r.sent("POST /v1/calls/2/answer", ada), "ANSWER_CALL 1001, 200")
		r.want(r.sent(`PUT /v1/agents/1002 {"state":"ready"}`, ada), "403")
		r.want(r.sent(`PUT /v1/agents/1001 {"state":"logged_on","group":"7001"}`, ada), "SET_AGENT_STATE 7001, 200")
		r.want(r.sent(`PUT /v1/agents/1001 {"state":"logged_on","group":"7002"}`, ada), "403", "!SET_AGENT_STATE")
		r.want(r.sent("POST /v1/calls/2/end", r.delegate(crm, `{"dn":"1001","may":["monitor"]}`)), "403", "may not control")
	})
}

func TestShortLivedTokenDialsOnlyDNsAndItsDestinations(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.provision("9", fsmpb.DeviceKind_TRUNK)
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		plain, berlin := r.delegate(crm, `{"dn":"1001"}`), r.delegate(crm, `{"dn":"1001","destinations":["+4930*"]}`)
		dial := func(token, to string) string {
			pass(time.Second)
			return r.sent(fmt.Sprintf(`POST /v1/calls {"dn":"1001","to":%q}`, to), token)
		}
		for _, to := range []string{"+4930123", "1004", "9", "1002@elsewhere", " 1004", "(9)", "+49 30 123"} {
			r.want(dial(plain, to), "403", "!MAKE_CALL")
		}
		r.want(dial(plain, "1002"), "MAKE_CALL 1002, 200")
		r.want(dial(plain, " 1002"), "MAKE_CALL 1002, 200")
		r.want(dial(berlin, "+49 (0)30 123"), "MAKE_CALL +4930123, 200")
		r.want(dial(berlin, "1002"), "MAKE_CALL 1002, 200")
		r.want(dial(berlin, "+4930123"), "MAKE_CALL +4930123, 200")
		r.want(dial(berlin, "+4940123"), "403", "!MAKE_CALL")
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		call := fmt.Sprint("POST /v1/calls/", r.View().Counters().Call)
		r.want(r.sent(call+`/transfer {"to":"+4930123"}`, plain), "403", "destinations")
		r.want(r.sent(call+`/consult {"to":"+4930123"}`, plain), "403", "destinations")
		r.changeClient(&fsm.Client{May: allRights, Destinations: []string{"1003"}})
		r.want(dial(berlin, "+4930123"), "403", "!MAKE_CALL")
		r.want(dial(berlin, "1002"), "403", "!MAKE_CALL")
	})
}

func TestShortLivedTokenEnds(t *testing.T) {
	revoke := func(r *rig) {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "crm"}}})
	}
	for name, c := range map[string]struct {
		change func(*rig)
		want   string
	}{
		"expiry":         {func(*rig) { pass(time.Minute) }, "401"},
		"parent revoked": {revoke, "401"},
		"parent replaced": {func(r *rig) {
			revoke(r)
			r.delegate(r.client(&fsm.Client{Name: "crm", May: allRights}), `{"dn":"1001"}`)
		}, "401"},
		"right removed": {func(r *rig) { r.changeClient(&fsm.Client{}) }, "403"},
		"DN removed":    {func(r *rig) { r.changeClient(&fsm.Client{May: allRights, Dns: []string{"1002"}}) }, "403"},
		"client deleted": {func(r *rig) {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "crm"}}})
		}, "403"},
	} {
		inBubble(t, func(r *rig) {
			ada := r.delegate(r.client(&fsm.Client{Name: "crm", May: allRights}), `{"dn":"1001","expires_in":60}`)
			events := r.stream("", ada)
			r.client(&fsm.Client{Name: "other"})
			if events.isClosed() {
				t.Errorf("%s: the stream ended early", name)
			}
			c.change(r)
			if got := r.do("GET /v1/calls", ada); !events.isClosed() || !strings.HasPrefix(got, c.want) {
				t.Errorf("%s: stream closed: %t; response %s, want %s", name, events.isClosed(), got, c.want)
			}
		})
	}
}

func TestOnlyTheBackendIsBoundToItsAddress(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		ada := r.delegate(crm, `{"dn":"1001"}`)
		r.changeClient(&fsm.Client{May: allRights, Addresses: []string{"10.0.0.5"}})
		r.want(r.do("GET /v1/calls", ada), "200")
		r.want(r.do(`POST /v1/tokens {"dn":"1001"}`, crm), "403")
	})
}

func TestAlteredTokenIsRejected(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		text := strings.TrimPrefix(r.delegate(crm, `{"dn":"1001"}`), bearer+grantPrefix)
		raw, _ := base64.RawURLEncoding.DecodeString(text)
		parent, _ := api.ParseToken(strings.TrimPrefix(crm, bearer))
		stored, _ := r.View().Token("crm")
		signed := func(secret, salt []byte, change func(*grant)) string {
			g, _, _ := parseGrant(text)
			change(g)
			return g.sign(privateKey(secret, salt))
		}
		salt, hash, unchanged := stored.SigningKey.Salt, sha256.Sum256(parent.Secret), func(*grant) {}
		for token, want := range map[string]string{
			signed(parent.Secret, salt, unchanged):                                                                        "200",
			signed(hash[:], salt, unchanged):                                                                              "401", // all that the Raft log has
			signed(parent.Secret, nil, unchanged):                                                                         "401", // all that the backend has
			signed(parent.Secret, salt, func(g *grant) { g.Switch = "other" }):                                            "403",
			signed(parent.Secret, salt, func(g *grant) { g.CreatedMS += time.Hour.Milliseconds() }):                       "401",
			grantPrefix + base64.RawURLEncoding.EncodeToString(bytes.Replace(raw, []byte(`"1001"`), []byte(`"1002"`), 1)): "401",
			grantPrefix + text[:40]:                                                                                       "401",
			grantPrefix + "!":                                                                                             "401",
		} {
			if got := r.do("GET /v1/calls", bearer+token); !strings.HasPrefix(got, want) {
				t.Errorf("%s: %s, want %s", token, got, want)
			}
		}
		encoded, _ := proto.Marshal(stored)
		if bytes.Contains(encoded, parent.Secret) || bytes.Contains(encoded, privateKey(parent.Secret, salt).Seed()) {
			t.Error("the replicated token has a secret")
		}
	})
}

func TestTokensOfOneDNHaveTheirOwnKeysAndLimits(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		ada, bob := r.delegate(crm, `{"dn":"1001"}`), r.delegate(crm, `{"dn":"1002"}`)
		const call, key = `POST /v1/calls {"dn":"1001","to":"1003"}`, "Idempotency-Key: k"
		r.want(r.sent(call, ada, key), "MAKE_CALL 1003, 200")
		r.want(r.sent(call, r.delegate(crm, `{"dn":"1001"}`), key), "200", "!MAKE_CALL")
		r.want(r.sent(call, bob, key), "403")
		r.want(r.sent(`POST /v1/calls {"dn":"1002","to":"1003"}`, bob, key), "MAKE_CALL 1003, 200")

		for range streamsPerDN {
			r.wantEvents(r.stream("", ada), "reset:start")
		}
		r.want(r.do("GET /v1/events", ada), "429", "too_many_streams")
		r.wantEvents(r.stream("", bob), "reset:start")
		last := ""
		for range 2 * r.s.o.RequestsPerSecond {
			last = r.do("GET /v1/agents", ada)
		}
		r.want(last, "429")
		r.want(r.do("GET /v1/agents", bob), "200")
		r.want(r.do("GET /v1/agents", crm), "200")
	})
}
