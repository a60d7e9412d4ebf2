package softswitch

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// SurveyPause separates two surveys of a number of names. It grows with them, which bounds their CPU time.
func SurveyPause(names int) time.Duration {
	return 2*time.Second + time.Duration(names)*10*time.Millisecond
}

// ProvisionedDN returns the DN that an operator has configured under a number or an alias; empty if there is
// none. A device that only a client monitors does not count.
func ProvisionedDN(l *driver.Link, name string) string {
	if l.State == nil {
		return ""
	}
	state := l.State
	v, sw := state.Cluster()
	if v == nil {
		return state.DN(name)
	}
	d, _ := v.Device(sw, name)
	if !d.GetProvisioned() {
		return ""
	}
	return d.Id
}

// DeviceNames are the PBX's names of a tenant's devices.
type DeviceNames struct {
	Agents []string // the phones of the agents in the switch's queues
	Others []string // any phones and queues
}

// MissingDNs are a tenant's phones and queues that are not provisioned. It is safe for concurrent use.
type MissingDNs struct{ names atomic.Pointer[DeviceNames] }

// Set takes the result of a survey.
func (m *MissingDNs) Set(l *driver.Link, names DeviceNames) {
	agents := unprovisioned(l, names.Agents)
	slices.Sort(agents)
	others := slices.DeleteFunc(unprovisioned(l, names.Others), func(name string) bool {
		_, isAgent := slices.BinarySearch(agents, name)
		return isAgent
	})
	m.names.Store(&DeviceNames{Agents: agents, Others: others})
}

// Advice names those that are still missing.
func (m *MissingDNs) Advice(l *driver.Link) (found []driver.Advice) {
	surveyed := m.names.Load()
	if surveyed == nil {
		return nil
	}
	add := func(advice, text string, names []string) {
		if missing := unprovisioned(l, names); len(missing) > 0 {
			found = append(found, driver.Advice{Name: advice, Text: text + SomeOf(missing), Remedy: "linkctl dn sync --switch " + l.Switch})
		}
	}
	add(finding.AgentMissing.Name, "has agents that the agent list lacks, because their phones are not DNs: ", surveyed.Agents)
	add(finding.DNMissing.Name, "has phones or queues that are not DNs: ", surveyed.Others)
	return found
}

func unprovisioned(l *driver.Link, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ProvisionedDN(l, name) != "" })
}

// maxNamed bounds the names in one advice.
const maxNamed = 10

// SomeOf lists the first of some names in order, and counts the others.
func SomeOf(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) <= maxNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
}
