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
	own, known := rows.hintOwnership(contexts)
	for _, name := range contexts {
		if !own[contextKey+name] {
			return nil, fmt.Errorf("context %s has %w; contexts with hints: %s", name, ErrNoHints, cmp.Or(strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "), "none"))
		}
	}
	queues := rows.queueOwnership(own)
	denies := func(set map[string]bool, key string) bool { is, ok := set[key]; return ok && !is }
	rows = slices.DeleteFunc(slices.Clone(rows), func(m *ami.Message) bool {
		return denies(own, contextKey+m.Get("Context")) || denies(own, endpointKey+endpointOf(m.Get("Device"))) || denies(queues, m.Get("Queue"))
	})
	return rows, checkExtensions(rows)
}

// UnassignedQueues returns the queues that OfTenant keeps although they may be another tenant's, because
// none of their members belongs to any tenant. It returns none unless other tenants have phones.
func (rows Lists) UnassignedQueues(contexts []string) (names []string) {
	own, _ := rows.hintOwnership(contexts)
	phones := make(map[bool]int) // by whether they are the tenant's
	for key, isOwn := range own {
		if strings.HasPrefix(key, endpointKey) {
			phones[isOwn]++
		}
	}
	if phones[true] == 0 || phones[false] == 0 {
		return nil
	}
	queues := rows.queueOwnership(own)
	for _, m := range rows {
		if _, assigned := queues[m.Get("Queue")]; m.Event() == "QueueParams" && !assigned {
			names = append(names, m.Get("Queue"))
		}
	}
	slices.Sort(names)
	return names
}

// The prefixes of the keys of hintOwnership.
const contextKey, endpointKey = "context ", "endpoint "

// hintOwnership reports for each context and endpoint in a hint whether it is the tenant's. known has the
// context of every hint.
func (rows Lists) hintOwnership(contexts []string) (own map[string]bool, known []string) {
	own = make(map[string]bool)
	for _, m := range rows {
		selected := len(contexts) == 0 || slices.Contains(contexts, m.Get("Context"))
		for _, name := range hintedEndpoints(m) {
			own[contextKey+m.Get("Context")], own[endpointKey+name] = selected, own[endpointKey+name] || selected
			known = append(known, m.Get("Context"))
		}
	}
	return own, known
}

// queueOwnership reports for each queue with a member of any tenant whether it has one of this tenant.
func (rows Lists) queueOwnership(own map[string]bool) map[string]bool {
	queues := make(map[string]bool)
	for _, m := range rows {
		for _, interf := range []string{m.Get("Location"), m.Get("StateInterface")} {
			_, in, _ := strings.Cut(interf, "@")
			in, _, _ = strings.Cut(in, "/")
			for _, key := range []string{contextKey + in, endpointKey + endpointOf(interf)} {
				if is, ok := own[key]; ok && m.Event() == "QueueMember" {
					queues[m.Get("Queue")] = queues[m.Get("Queue")] || is
				}
			}
		}
	}
	return queues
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
