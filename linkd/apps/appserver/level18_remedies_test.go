package appserver

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestRejectionAtLevel18KeepsItsAdvice(t *testing.T) {
	inBubbleAt(t, 18, func(*Options) {}, func(r *rig) {
		refusal := &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "invalidAgentState"}
		response, _ := r.control(refusal, `PUT /v1/agents/1001 {"state":"logged_off"}`, r.client(&fsm.Client{Name: "crm"}))
		r.want(response, "409", "rejected: invalidAgentState: check that the queue exists")
	})
}
