package appserver

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const maxFilters = 100 // DNs and agents in one request, or values of another parameter

var isName = regexp.MustCompile(`^[!-~]{1,64}$`).MatchString

// query returns a request's parameters. An unknown one is an error, because a misspelt filter would
// select everything.
func (q *request) query(known ...string) (url.Values, *problem) {
	values, err := url.ParseQuery(q.URL.RawQuery)
	if err != nil {
		return nil, invalid("the query is malformed")
	}
	for name := range values {
		if name != "switch" && !slices.Contains(known, name) {
			return nil, invalid("unknown parameter %.40q: this request takes %q", name, append(slices.Clip(known), "switch"))
		}
	}
	return values, nil
}

// viewer returns the client's view, narrowed by the parameters dn and agent. others are the
// request's further parameters.
func (q *request) viewer(others ...string) (appevent.Viewer, *problem) {
	w := appevent.Viewer{Switch: q.sw, Rights: q.client.Setup.GetDns()}
	if q.grant != nil {
		w.HistoryFromMS = q.grant.HistoryFromMS
	}
	values, p := q.query(append(others, "dn", "agent")...)
	if p != nil {
		return w, p
	}
	for _, list := range values["dn"] {
		for dn := range strings.SplitSeq(list, ",") {
			if !isName(dn) {
				return w, invalid("dn %.70q must be 1 to 64 printable characters without spaces; write + as %%2B", dn)
			}
			if refusal := q.client.May(q.v, q.sw, auth.MayMonitor, auth.Object{Device: dn}); refusal != nil {
				return w, forbidden("%s", refusal.Text)
			}
			w.Devices = append(w.Devices, q.v.DeviceID(q.sw, dn))
		}
	}
	slices.Sort(w.Devices)
	w.Devices, w.Agents = slices.Compact(w.Devices), values["agent"]
	if len(w.Devices)+len(w.Agents) > maxFilters || slices.Contains(w.Agents, "") {
		return w, invalid("specify at most %d DNs and agents, none of them empty", maxFilters)
	}
	return w, nil
}

// cursor is a place in the journal of the request's view.
func (q *request) cursor(number uint64) appevent.Cursor {
	return appevent.Cursor{Origin: appevent.Origin(q.v, q.sw, q.journal.Epoch), Number: number}
}

// gather lists what a viewer sees on each switch of a request's scope.
func gather[T any](s *Server, q *request, list func(appevent.Viewer, *fsm.State) []T) ([]T, *problem) {
	all := []T{}
	for q := range q.each() {
		if len(all) > 0 && q.Context().Err() != nil { // between two switches
			return nil, s.cancelled()
		}
		w, p := q.viewer()
		if p != nil {
			return nil, p
		}
		all = append(all, list(w, q.v)...)
	}
	return all, nil
}

func (s *Server) calls(q *request) (any, *problem) {
	calls, p := gather(s, q, appevent.Viewer.Calls)
	return map[string]any{"calls": calls, "cursor": q.end().String()}, p
}

func (s *Server) agents(q *request) (any, *problem) {
	agents, p := gather(s, q, appevent.Viewer.LoggedOn)
	return map[string]any{"agents": agents, "time": appevent.Time(s.nowMS(q.v)), "cursor": q.end().String()}, p
}

func (s *Server) call(q *request) (any, *problem) {
	w, p := q.viewer()
	if p != nil {
		return nil, p
	}
	id := q.callOf(q.PathValue("id"))
	s.awaitCall(q, id, func() bool {
		c, _ := q.v.CallRecord(q.sw, id)
		return c.GetSequence() > 0
	})
	if c, ok := q.v.CallRecord(q.sw, id); ok {
		if call := w.Call(q.v, c); call != nil {
			return call, nil
		}
	}
	return nil, noCall(q.PathValue("id"))
}

// callOf returns the number of the call with a public ID, or 0.
func (q *request) callOf(text string) uint64 {
	id, _ := strconv.ParseUint(text, 10, 64)
	return q.v.CallOfPublicID(id)
}

// noControl is the problem of a request for a call in which the client has no connection.
func (q *request) noControl(id string) *problem {
	w := appevent.Viewer{Switch: q.sw, Rights: q.client.Setup.GetDns()}
	if c, _ := q.v.CallRecord(q.sw, q.callOf(id)); c.GetSuspended() && w.Live(q.v, c) != nil {
		return unavailable("the switch has not confirmed call %.40q since its link was lost: wait for its call.ended, which names a successor in into", id)
	}
	return noCall(id)
}

func noCall(id string) *problem {
	return fail(http.StatusNotFound, "call_not_found", "there is no call %.40q, or none of the client's DNs is in it", id)
}
