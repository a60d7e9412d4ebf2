package appserver

import (
	"encoding/json"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// A request's scope is the switches that its listener, its client and its parameter switch all name. A
// list or a stream covers the whole scope. A request that names a DN or a call is narrowed to one switch.

// permitted returns the listener's switches that a request's client may use.
func (s *Server) permitted(v *fsm.State, q *request) []string {
	switch {
	case q.grant != nil:
		return []string{q.grant.Switch}
	case s.o.Switches == nil && q.client.MayUse(s.o.Switch) == nil:
		return []string{s.o.Switch}
	}
	return slices.DeleteFunc(auth.SwitchesIn(v, s.o.Served()), func(sw string) bool { return !auth.ListsSwitch(q.client.Setup.GetSwitches(), sw) })
}

// findScope gives a request whose client is known its scope.
func (s *Server) findScope(q *request) *problem {
	q.permitted = s.permitted(q.v, q)
	p := &parameters{Values: q.URL.Query()}
	asked := p.list("switch")
	switch i := slices.IndexFunc(asked, func(sw string) bool { return !slices.Contains(q.permitted, sw) }); {
	case len(q.permitted) == 0 && len(q.client.Setup.GetSwitches()) == 0:
		return forbidden("this listener serves several switches, and only clients that name theirs: set switches in the client block of %s", q.client.Name)
	case len(q.permitted) == 0:
		return forbidden("%s may use none of this listener's switches: correct the switches of its client block", q.client.Name)
	case p.problem != nil:
		return p.problem
	case i >= 0:
		return forbidden("switch %.70q is not among those that %s may use on this listener: %s", asked[i], q.client.Name, strings.Join(q.permitted, ", "))
	}
	q.setScope(slices.DeleteFunc(slices.Clone(q.permitted), func(sw string) bool { return asked != nil && !slices.Contains(asked, sw) }))
	for _, sw := range q.scope {
		if p := s.servingSwitch(q.v, sw); p != nil {
			return p
		}
	}
	return nil
}

func (q *request) setScope(switches []string) {
	q.scope, q.sw = switches, switches[0]
	q.journal, _ = q.v.Journal(q.sw)
}

// each yields a copy of the request for each switch of its scope.
func (q *request) each() iter.Seq[*request] {
	return func(yield func(*request) bool) {
		for _, sw := range q.scope {
			part := *q
			if part.setScope([]string{sw}); !yield(&part) {
				return
			}
		}
	}
}

// end is the place of the newest events in the request's view.
func (q *request) end() (at appevent.Cursors) {
	for q := range q.each() {
		at = append(at, q.cursor(q.journal.GetEvents().GetLast()))
	}
	return at
}

// narrow limits a request to the switch of the call in its path, or else of the DNs that it names.
func (s *Server) narrow(q *request, dns ...string) *problem {
	if len(q.scope) == 1 {
		return nil
	}
	if id := q.callOf(q.PathValue("id")); q.PathValue("id") != "" {
		hasCall := func(sw string) bool {
			c, _ := q.v.Call(id)
			_, recorded := q.v.CallRecord(sw, id)
			return recorded || c.GetSwitch() == sw
		}
		s.awaitCall(q, id, func() bool { return slices.ContainsFunc(q.scope, hasCall) })
		i := max(slices.IndexFunc(q.scope, hasCall), 0) // any switch rejects an unknown call
		q.setScope(q.scope[i : i+1])
		return nil
	}
	if dns = slices.DeleteFunc(dns, func(dn string) bool { return dn == "" }); len(dns) == 0 {
		return nil
	}
	having := slices.DeleteFunc(slices.Clone(q.scope), func(sw string) bool {
		return slices.ContainsFunc(dns, func(dn string) bool {
			_, known := q.v.Device(sw, dn)
			return !known
		})
	})
	const remedy = "add ?switch=NAME to the URL"
	switch refusal := q.client.May(q.v, q.sw, neededRight(q.Request), auth.Object{Device: dns[0]}); {
	case len(having) == 1:
		q.setScope(having)
		return nil
	case refusal != nil:
		return forbidden("%s", refusal.Text)
	case len(having) == 0:
		return fail(http.StatusBadRequest, "switch_required", "none of the switches %s knows %.70q: %s", strings.Join(q.scope, ", "), strings.Join(dns, ","), remedy)
	}
	return fail(http.StatusBadRequest, "switch_required", "%.70q exists on the switches %s: %s", strings.Join(dns, ","), strings.Join(having, ", "), remedy)
}

// dnsInURL returns the DNs and queues that a request's path and parameters name.
func dnsInURL(r *http.Request) []string {
	p := &parameters{Values: r.URL.Query()} // the handler rejects bad values
	return slices.Concat(p.list("dn"), p.numbers("queue"), []string{r.PathValue("dn")})
}

// dnInBody returns the field dn of a body. The handler rejects a body without one.
func dnInBody(body []byte) string {
	var b struct {
		DN string `json:"dn"`
	}
	_ = json.Unmarshal(body, &b)
	return b.DN
}
