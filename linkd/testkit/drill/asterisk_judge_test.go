package drill

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// logJudge compares a node's records and figures with the PBX's logs.
type logJudge struct {
	t        *testing.T
	flowOf   map[string]string
	reported map[string]int // differences, by flow and kind

	visits, beyondSecond int
	largestMS            int64 // difference of a wait
}

// call is a record without into, the records that lead into it, and their callers in the CEL.
type call struct {
	records []*appevent.Call // the one without into comes first
	callers []*asterisktest.Caller
}

var visitResults = map[string]string{"CONNECT": "answered", "ABANDON": "abandoned", "EXITWITHTIMEOUT": "timed_out", "EXITWITHKEY": "exited", "EXITEMPTY": "diverted"}

func asJSON(value any) string {
	b, _ := json.Marshal(value) // the API's types cannot fail
	return string(b)
}

func isExternal(c *asterisktest.Caller) bool { return len(c.Number) > len("1000") }

// joinsAnother reports whether a caller has only dialled a feature code to join another's call.
func joinsAnother(c *asterisktest.Caller) bool {
	return strings.HasPrefix(c.Dialed, "*8") || c.Dialed == parkingSlot
}

// differs reports a difference. Only the first of a kind in a flow has its evidence.
func (j *logJudge) differs(c *call, kind, format string, args ...any) {
	j.t.Helper()
	flow, evidence := "no caller", ""
	for _, caller := range slices.Backward(c.callers) {
		flow = cmp.Or(j.flowOf[caller.Number], "a DN dials "+caller.Dialed)
		evidence = "\n" + strings.Join(caller.Lines, "\n") + evidence
	}
	for _, r := range c.records {
		evidence += "\n" + asJSON(r)
	}
	if j.reported[flow+kind]++; j.reported[flow+kind] > 1 {
		evidence = ""
	}
	j.t.Errorf("%s: %s: %s%s", flow, kind, fmt.Sprintf(format, args...), evidence)
}

// link groups records into calls, and returns each record's call.
func (j *logJudge) link(records []*appevent.Call) (calls []*call, of map[string]*call) {
	of = make(map[string]*call)
	for _, r := range records {
		if r.State != "ended" {
			j.differs(&call{records: []*appevent.Call{r}}, "stuck", "the PBX has no calls left")
		}
		if r.Into == "" {
			of[r.ID] = &call{records: []*appevent.Call{r}}
			calls = append(calls, of[r.ID])
		}
	}
	for before := 0; len(of) > before; {
		before = len(of)
		for _, r := range records {
			if c := of[r.Into]; c != nil && of[r.ID] == nil {
				of[r.ID], c.records = c, append(c.records, r)
			}
		}
	}
	for _, r := range records {
		if of[r.ID] == nil {
			j.differs(&call{records: []*appevent.Call{r}}, "into", "it leads to no record")
		}
	}
	return calls, of
}

// records checks that each caller has one call, that each call has a caller, and what the calls say.
func (j *logJudge) records(callers []*asterisktest.Caller, records []*appevent.Call) {
	calls, callOf := j.link(records)
	for _, caller := range callers {
		var own []*call
		all := &call{callers: []*asterisktest.Caller{caller}}
		for _, r := range records {
			if c := callOf[r.ID]; c != nil && (slices.Contains(r.SwitchCallIDs, caller.ID) || isExternal(caller) && r.Calling == caller.Number) {
				if all.records = append(all.records, r); !slices.Contains(own, c) {
					own, c.callers = append(own, c), append(c.callers, caller)
				}
			}
		}
		if len(own) > 1 || len(own) == 0 && !joinsAnother(caller) {
			j.differs(all, "records", "the caller has %d unlinked records", len(own))
		}
	}
	for _, c := range calls {
		if first := callOf[c.records[0].ConsultedFrom]; len(c.callers) == 0 && first != nil && len(first.callers) > 0 && first.callers[0].Consults {
			continue // a consultation that was not completed has no caller of its own
		}
		if len(c.callers) == 0 || joinsAnother(c.callers[0]) || slices.ContainsFunc(c.callers[1:], isExternal) {
			j.differs(c, "callers", "the record is not that of one caller")
			continue
		}
		j.outcome(c)
		j.visitsOf(c)
	}
	j.t.Logf("%d records of %d calls; of %d waits, %d differ from queue_log's whole seconds by over 1 s, the most by %d ms", len(records), len(calls), j.visits, j.beyondSecond, j.largestMS)
}

// outcome checks a record against its first caller. Any other only consulted.
func (j *logJudge) outcome(c *call) {
	caller, r := c.callers[0], c.records[0]
	if !slices.Contains(r.SwitchCallIDs, caller.ID) || r.Calling != caller.Number || r.Gap {
		j.differs(c, "identity", "want the caller %s, the ID %s and no gap", caller.Number, caller.ID)
	}
	if r.AnsweredBy != caller.AnsweredBy {
		j.differs(c, "answer", "the record has %q, and the CDR %q", r.AnsweredBy, caller.AnsweredBy)
	}
	if want := possibleOutcomes(c); !slices.Contains(want, r.Outcome) {
		j.differs(c, "outcome", "the record is %s, and the logs allow %q", r.Outcome, want)
	}
}

// possibleOutcomes returns the outcomes that agree with the logs. A caller who gives up in a queue has
// abandoned, also after an agent has transferred it there.
func possibleOutcomes(c *call) []string {
	switch caller, visits := c.callers[0], c.loggedVisits(); {
	case len(visits) > 0 && visits[len(visits)-1].Result == "ABANDON":
		return []string{"abandoned"}
	case caller.AnsweredBy != "":
		return []string{"answered"}
	case caller.Dialed == "": // a call by request whose caller hung up before anything rang
		return []string{"unknown"}
	case caller.LastApp == "VoiceMail":
		return []string{"voicemail"}
	case caller.DialStatus == "BUSY":
		return []string{"busy"}
	case caller.LastApp == "Dial" && caller.DialStatus == "CANCEL" && (isExternal(caller) || len(caller.Dialed) == len("1000")):
		return []string{"abandoned"}
	case caller.LastApp == "WaitExten": // the logs have no word for a hang-up in a menu
		return []string{"abandoned", "no_answer"}
	}
	return []string{"no_answer"}
}

// loggedVisits returns the visits of a call's callers in queue_log's order.
func (c *call) loggedVisits() (visits []asterisktest.Visit) {
	for _, caller := range c.callers {
		visits = append(visits, caller.Visits...)
	}
	slices.SortFunc(visits, func(a, b asterisktest.Visit) int { return a.Order - b.Order })
	return visits
}

// visitsOf checks a call's visits to queues. queue_log has whole seconds, so the records' are rounded.
func (j *logJudge) visitsOf(c *call) {
	logged := c.loggedVisits()
	var got, want []string
	for _, v := range logged {
		want = append(want, v.Queue+" "+visitResults[v.Result]+" "+v.Member)
	}
	for _, r := range c.records {
		for _, v := range r.Visits {
			got = append(got, v.Queue+" "+v.Result+" "+v.AnsweredBy)
		}
	}
	if !slices.Equal(got, want) {
		j.differs(c, "visits", "the records have %q, and queue_log %q", got, want)
		return
	}
	for i, v := range c.records[0].Visits {
		off := v.WaitMS - 1000*int64(logged[i].WaitSeconds)
		off = max(off, -off)
		if j.visits, j.largestMS = j.visits+1, max(j.largestMS, off); off > 1000 {
			j.beyondSecond++
		}
		if (off+500)/1000 > 1 {
			j.differs(c, "wait", "%d ms in queue %s, and queue_log has %d s", v.WaitMS, v.Queue, logged[i].WaitSeconds)
		}
	}
}

// figures checks the counts of each queue.
func (j *logJudge) figures(callers []*asterisktest.Caller, figures map[string]queueFigures) {
	logged, queued := make(map[string]map[string]int), 0
	for _, c := range callers {
		if len(c.Visits) > 0 && isExternal(c) {
			queued++
		}
		for _, v := range c.Visits {
			if logged[v.Queue] == nil {
				logged[v.Queue] = make(map[string]int)
			}
			logged[v.Queue]["ENTERQUEUE"]++
			logged[v.Queue][v.Result]++
		}
	}
	j.t.Logf("%d external callers entered a queue: %v", queued, logged)
	for queue, n := range logged {
		want := queueCounts{Offered: n["ENTERQUEUE"], Answered: n["CONNECT"], Abandoned: n["ABANDON"], Exited: n["EXITWITHKEY"], TimedOut: n["EXITWITHTIMEOUT"]}
		if got := figures[queue].queueCounts; got != want {
			j.t.Errorf("queue %s has %+v, and queue_log %+v", queue, got, want)
		}
	}
	for queue, got := range figures {
		if logged[queue] == nil && got.Offered > 0 || got.Waiting > 0 {
			j.t.Errorf("queue %s has %+v, and queue_log %v", queue, got, logged[queue])
		}
	}
	if queued == 0 {
		j.t.Error("no caller entered a queue")
	}
}
