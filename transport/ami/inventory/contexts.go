package inventory

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// contextRow is as callerIDRow, for the contexts of PJSIP endpoints. Its headers are Device and contextHeader.
const contextRow, contextHeader = "EndpointContext", "DialContext"

// ContextVariable returns the variable with a PJSIP endpoint's context; empty for a name that no function takes.
func ContextVariable(endpoint string) string {
	if endpoint == "" || strings.ContainsAny(endpoint, "$(),/\"\\") {
		return ""
	}
	return "PJSIP_ENDPOINT(" + endpoint + ",context)"
}

// contextVariables returns the variable to read for each PJSIP device in the rows.
func contextVariables(rows Lists) map[string]string {
	variables := make(map[string]string)
	for device := range callerIDVariables(rows) {
		tech, endpoint, _ := strings.Cut(strings.TrimSpace(device), "/")
		if variable := ContextVariable(endpoint); variable != "" && strings.EqualFold(tech, "PJSIP") {
			variables[device] = variable
		}
	}
	return variables
}

// Contexts returns the context in which each PJSIP endpoint dials. It is empty for an endpoint that does not
// exist. The map is nil if no context could be read.
func (rows Lists) Contexts() map[string]string {
	contexts, isReadable := make(map[string]string), false
	for _, m := range rows {
		if m.Event() == contextRow {
			contexts[endpointOf(m.Get("Device"))] = m.Get(contextHeader)
			isReadable = isReadable || m.Get(contextHeader) != ""
		}
	}
	if !isReadable {
		return nil
	}
	return contexts
}

// PhoneContexts returns the contexts of the phones that include selects, the most common one first. Phones
// without a hint only break a tie, because they may be trunks.
func (rows Lists) PhoneContexts(include func(Device) bool) []string {
	contexts := rows.Contexts()
	all, hinted := make(map[string]int), make(map[string]int)
	for _, d := range rows.Devices() {
		if d.Kind != "station" || !include(d) {
			continue
		}
		for _, endpoint := range append([]string{d.Number}, d.Aliases...) {
			all[contexts[endpoint]]++
			if d.Context != "" {
				hinted[contexts[endpoint]]++
			}
		}
	}
	delete(all, "")
	return slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(hinted[b]-hinted[a], all[b]-all[a], strings.Compare(a, b))
	})
}

// HintContexts returns the contexts with hints for the endpoints that dial in a context.
func (rows Lists) HintContexts(context string) []string {
	contexts, found := rows.Contexts(), make(map[string]bool)
	for _, m := range rows {
		if slices.ContainsFunc(hintedEndpoints(m), func(name string) bool { return contexts[name] == context }) {
			found[m.Get("Context")] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}
