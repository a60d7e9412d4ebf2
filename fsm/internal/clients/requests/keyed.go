package requests

import (
	"bytes"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A keyed request has no session. Its outcome is stored under its client's idempotency key, so any
// node can report it, and a retry finds it.

// Outcomes are kept for maxKeyLife, or for minKeyLife while their client has maxKeys of them.
const (
	minKeyLife     = 10 * state.Minute
	maxKeyLife     = 24 * state.Hour
	maxKeys        = 100_000
	maxFingerprint = 32  // bytes
	maxReason      = 400 // bytes
)

// Keyed runs a request unless its key has been used. Result.ID is the number of its KeyedOutcome.
func (t *Intents) Keyed(c *fsmpb.KeyedRequest) state.Result {
	switch {
	case t.Level < state.LevelKeyedRequests || !t.supportsKeyed(c):
		return state.Refuse("operation", "serviceNotSupported", "keyed request: it is not supported")
	case !validKey(c.Client, c.Key, c.Fingerprint):
		return state.Refuse("operation", "invalidParameterValue", "keyed request: invalid client, key or fingerprint")
	}
	t.forgetKeys(c.Client)
	o := &fsmpb.KeyedOutcome{Client: c.Client, Key: c.Key, Fingerprint: c.Fingerprint, AskedMs: c.AskedMs}
	switch old := t.KeyedOutcome(c.Client, c.Key); {
	case old == nil && t.KeyCounts.At(c.Client) >= maxKeys:
		return state.Refuse("subscribedResourceAvailability", "outstandingReqLimitExceeded", "keyed request: the client sent %d requests within 10 minutes", maxKeys)
	case old == nil:
	case !Retryable(old) || c.AskedMs <= old.AskedMs || !bytes.Equal(c.Fingerprint, old.Fingerprint):
		return state.Result{ID: old.Number}
	default:
		t.keyedTable.Delete(old.Number)
	}
	t.Counters.Keyed++
	o.Number = t.Counters.Keyed
	t.keyedTable.Put(o)
	t.runKeyed(c, o.Number)
	return state.Result{ID: o.Number}
}

func (t *Intents) supportsKeyed(c *fsmpb.KeyedRequest) bool {
	r := c.GetRequest()
	if r == nil {
		return c.GetSetCallData() != nil
	}
	return r.Relay == nil && (!r.Audited || t.Level >= state.LevelKeyedSecrets)
}

func validKey(client, key string, fingerprint []byte) bool {
	return state.ValidName(client) && state.ValidName(key) && len(fingerprint) <= maxFingerprint
}

// MayHaveRun reports whether a keyed request may have taken effect. nil stands for an unused key.
func MayHaveRun(o *fsmpb.KeyedOutcome) bool {
	return o != nil && o.Result != fsmpb.OutcomeResult_NOT_DONE
}

// ImportOutcome stores the outcome of an island's request, so that a retry in the cluster finds it.
func (t *Intents) ImportOutcome(o *fsmpb.KeyedOutcome) {
	old := t.KeyedOutcome(o.Client, o.Key)
	if t.Level < state.LevelKeyedRequests || !validKey(o.Client, o.Key, o.Fingerprint) || MayHaveRun(old) {
		return
	}
	if old != nil {
		t.keyedTable.Delete(old.Number)
	}
	t.Counters.Keyed++
	o = proto.CloneOf(o)
	if o.Number, o.Intent = t.Counters.Keyed, 0; o.Result == fsmpb.OutcomeResult_OUTCOME_PENDING {
		o.Result = fsmpb.OutcomeResult_OUTCOME_UNKNOWN
	}
	t.keyedTable.Put(o)
}

func (t *Intents) runKeyed(c *fsmpb.KeyedRequest, number uint64) {
	a := state.Requester{Session: &fsmpb.Session{Switch: c.Switch}, SentMS: c.AskedMs, Keyed: number}
	if t.Level >= state.LevelKeyedSecrets {
		a.Ordinal = c.Secret
	}
	if c.GetRequest().GetAudited() {
		a.Session.Identity, a.Session.Peer, a.Session.Node = c.Client, c.Peer, c.Node
	}
	switch {
	case c.AskedMs+t.Settings.IntentMs <= t.TimeMS:
		t.reject(a, nil, "performanceManagement", "generic")
	case c.GetSetCallData() != nil:
		if call := t.SetCallData(a, c.GetSetCallData()).ID; call != 0 {
			t.settleKeyed(number, fsmpb.OutcomeResult_DONE, "", "", call)
		}
	default:
		if intent := t.Request(a, c.GetRequest()).ID; intent != 0 {
			t.keyedTable.Edit(t.KeyedOutcomes.At(number), func(o *fsmpb.KeyedOutcome) { o.Intent = intent })
		} else { // unless it has been rejected for another reason
			t.reject(a, nil, "operation", "serviceNotSupported")
		}
	}
}

// Retryable reports whether a request certainly did nothing, for a reason that may pass. A later
// attempt under its key runs.
func Retryable(o *fsmpb.KeyedOutcome) bool {
	switch o.GetCategory() {
	case "systemResourceAvailibility", "subscribedResourceAvailability", "performanceManagement":
		return o.Result == fsmpb.OutcomeResult_NOT_DONE
	}
	return false
}

// settleKeyed stores the first outcome of a keyed request. Number 0 stands for any other request.
func (t *Intents) settleKeyed(number uint64, result fsmpb.OutcomeResult, category, value string, call uint64) {
	if o, ok := t.KeyedOutcomes.Get(number); ok && o.Result == fsmpb.OutcomeResult_OUTCOME_PENDING {
		t.keyedTable.Edit(o, func(o *fsmpb.KeyedOutcome) {
			o.Intent, o.Result, o.Category, o.Value, o.Call = 0, result, category, value, t.calls.Successor(call)
		})
	}
}

// explainKeyed stores the driver's reason for the refusal of a keyed request.
func (t *Intents) explainKeyed(number uint64, reason string) {
	o, ok := t.KeyedOutcomes.Get(number)
	if ok && reason != "" && len(reason) <= maxReason && t.Level >= state.LevelRefusalReasons {
		t.keyedTable.Edit(o, func(o *fsmpb.KeyedOutcome) { o.Reason = reason })
	}
}

// forgetKeys drops a batch of the expired outcomes, and makes room for one of a client.
func (t *Intents) forgetKeys(client string) {
	for range state.BatchLimit {
		o, life := t.OldestKeyedOutcome(client), int64(minKeyLife)
		if t.KeyCounts.At(client) < maxKeys {
			o, _ = t.KeyedOutcomes.First()
			life = maxKeyLife
		}
		if o == nil || t.TimeMS < o.AskedMs+life {
			return
		}
		t.keyedTable.Delete(o.Number)
	}
}
