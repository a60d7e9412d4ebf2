package callgraph

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/internal/setting"
)

// Tenants of one PBX are separate switches, and each connection receives the calls of all. A call in
// which no DN has been must not reach another tenant's applications.

// Follows reports whether calls are followed from their first channel to their last hang-up.
func (d Directory) Follows() bool { return d.Scope != nil && d.Scope.HasJournal() }

// owns reports whether a call without a DN is this switch's.
func (g *Graph) owns(c *Call) bool {
	if public := g.Scope.PublicNumbers(); len(public) > 0 {
		return c.Called != "" && slices.ContainsFunc(public, func(numbers string) bool { return setting.HasNumber(numbers, c.Called) })
	}
	return g.SharedBecause() == ""
}

// SharedBecause returns the sign that the PBX serves more than this switch; empty if there is none.
func (g *Graph) SharedBecause() string {
	if other := g.Scope.ServerSharedWith(); other != "" {
		return "switch " + other + " uses the same server"
	}
	if g.TenantSign != nil {
		return g.TenantSign()
	}
	return ""
}

// ForeignEndpoint returns an endpoint whose name shows another tenant; empty if there is none. It is no
// DN, but has the number of one, as beta-100 has, or is built like a DN's alias with another name, as
// beta-200 beside acme-100.
func (g *Graph) ForeignEndpoint() (foreign string) {
	type shape struct{ before, after, digits int } // the separators around the number, and its length
	own, others := make(map[shape][]string), make(map[string]shape)
	for endpoint := range g.Endpoints {
		dn := g.DN(endpoint)
		for _, number := range strings.FieldsFunc(endpoint, func(r rune) bool { return r < '0' || r > '9' }) {
			before, after, _ := strings.Cut(endpoint, number)
			s := shape{separator(before, len(before)-1), separator(after, 0), len(number)}
			switch {
			case dn == "" && g.DN(number) != "":
				foreign = max(foreign, endpoint)
			case s.before == 0 && s.after == 0:
			case dn == number:
				own[s] = append(own[s], before+after)
			case dn == "" && len(number) > 1:
				others[endpoint] = s
			}
		}
	}
	for endpoint, s := range others {
		isOwn := func(name string) bool { return withoutDigits(name) == withoutDigits(endpoint) }
		if len(own[s]) > 0 && !slices.ContainsFunc(own[s], isOwn) {
			foreign = max(foreign, endpoint)
		}
	}
	return foreign
}

// separator returns the character of a text at an index if it separates the parts of a name, else 0.
func separator(text string, i int) int {
	if i < 0 || i >= len(text) || !strings.ContainsRune("-_.", rune(text[i])) {
		return 0
	}
	return int(text[i])
}

func withoutDigits(s string) string {
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r >= '0' && r <= '9' }), "")
}
