package appserver

import (
	"cmp"
	"math/rand/v2"
	"net/http"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// The services on a call's audio. Digits stay out of the Raft log, and the others enter the audit log.
const (
	digitsPath          = "/v1/calls/{id}/digits"
	listenPath          = "/v1/calls/{id}/listen"
	pauseRecordingPath  = "/v1/calls/{id}/pause-recording"
	resumeRecordingPath = "/v1/calls/{id}/resume-recording"
)

const (
	digitKeys = "0123456789*#ABCD," // a comma is a pause
	maxDigits = 64
)

func sendDigits(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN     string `json:"dn"`
		Digits string `json:"digits"`
	}
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	if b.Digits == "" || len(b.Digits) > maxDigits || strings.Trim(b.Digits, digitKeys) != "" {
		return nil, invalid("digits is required: 1 to %d of the characters %q, where a comma is a pause", maxDigits, digitKeys)
	}
	x, _, p := q.connection(q.PathValue("id"), b.DN, fsmpb.ConnectionState_CONNECTED)
	q.secret = (&secret.Secret{Digits: []byte(b.Digits)}).Append(nil)
	c := command(&fsmpb.Request{Service: fsmpb.Service_GENERATE_DIGITS, First: x, Secret: true})
	c.Secret = rand.Uint64() // it only has to differ from those of other pending requests
	return c, p
}

// listen has a supervisor's phone join the connection of a DN.
func listen(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN   string `json:"dn"`
		By   string `json:"by"`
		Mode string `json:"mode"`
	}
	switch p := decode(body, &b); {
	case p != nil:
		return nil, p
	case !isName(b.By):
		return nil, invalid("by is required: the DN that listens")
	case b.Mode != "" && b.Mode != "silent" && b.Mode != "active":
		return nil, invalid(`mode must be "silent" or "active"`)
	}
	x, _, p := q.connection(q.PathValue("id"), b.DN, fsmpb.ConnectionState_CONNECTED)
	r := &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: x, Destination: b.By, Option: cmp.Or(b.Mode, "silent"), Audited: true}
	return command(r), p
}

// onRecording returns the builder of a service on the recording of a DN's connection.
func onRecording(service fsmpb.Service) builder {
	return func(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
		c, p := q.onConnection(body, service, fsmpb.ConnectionState_CONNECTED)
		if p == nil {
			c.GetRequest().Audited = true
		}
		return c, p
	}
}

// checkLevel rejects a command that would stop a node of the previous release.
func (q *request) checkLevel(c *fsmpb.KeyedRequest) *problem {
	needed := fsm.Needs(&fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: c}})
	if needed <= q.v.Level() {
		return nil
	}
	p := fail(http.StatusConflict, "rejected", "the request was rejected: it needs version 0.%d, and the cluster runs as 0.%d until its upgrade is finished", needed, q.v.Level())
	p.CSTAError = "operation/serviceNotSupported"
	return p
}
