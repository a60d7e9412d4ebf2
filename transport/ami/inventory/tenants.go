package inventory

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// ErrNoHints reports a context that cannot select a tenant.
var ErrNoHints = errors.New("no dialplan hints for phones")

// OfTenant returns the rows of the tenant whose hints are in some contexts; without contexts, all rows.
// It fails if an extension would still stand for different phones.
func (rows Lists) OfTenant(contexts []string) (Lists, error) {
	own := make(map[string]bool) // by context and by endpoint, for those in hints
	const context, endpoint = "context ", "endpoint "
	var known []string
	for _, m := range rows {
		selected := len(contexts) == 0 || slices.Contains(contexts, m.Get("Context"))
		for _, name := range hintedEndpoints(m) {
			own[context+m.Get("Context")], own[endpoint+name] = selected, own[endpoint+name] || selected
			known = append(known, m.Get("Context"))
		}
	}
	for _, name := range contexts {
		if !own[context+name] {
			return nil, fmt.Errorf("context %s has %w; contexts with hints: %s", name, ErrNoHints, cmp.Or(strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "), "none"))
		}
	}
	queues := make(map[string]bool) // whether they have a member of the tenant; absent: none of any tenant
	for _, m := range rows {
		for _, interf := range []string{m.Get("Location"), m.Get("StateInterface")} {
			_, in, _ := strings.Cut(interf, "@")
			in, _, _ = strings.Cut(in, "/")
			for _, key := range []string{context + in, endpoint + endpointOf(interf)} {
				if is, ok := own[key]; ok && m.Event() == "QueueMember" {
					queues[m.Get("Queue")] = queues[m.Get("Queue")] || is
				}
			}
		}
	}
	denies := func(set map[string]bool, key string) bool { is, ok := set[key]; return ok && !is }
	rows = slices.DeleteFunc(slices.Clone(rows), func(m *ami.Message) bool {
		return denies(own, context+m.Get("Context")) || denies(own, endpoint+endpointOf(m.Get("Device"))) || denies(queues, m.Get("Queue"))
	})
	return rows, checkExtensions(rows)
}

// checkExtensions fails if two contexts have one extension for phones that have nothing in common.
func checkExtensions(rows Lists) error {
	hints := make(map[string][]*ami.Message)
	for _, m := range rows {
		if len(hintedEndpoints(m)) > 0 {
			hints[m.Get("Exten")] = append(hints[m.Get("Exten")], m)
		}
	}
	for _, exten := range slices.Sorted(maps.Keys(hints)) {
		first := hints[exten][0]
		for _, m := range hints[exten][1:] {
			if !slices.ContainsFunc(hintedEndpoints(m), func(name string) bool { return slices.Contains(hintedEndpoints(first), name) }) {
				return fmt.Errorf("extension %s is %s in context %s and %s in context %s: select one tenant with --context, and configure each as its own switch",
					exten, hintedEndpoints(first)[0], first.Get("Context"), hintedEndpoints(m)[0], m.Get("Context"))
			}
		}
	}
	return nil
}
