package finding

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/api/apipb"
)

// The values of a finding's health, and of the cluster's.
const (
	OK        = "ok"        // it raises no alarm
	Degraded  = "degraded"  // service continues, but something is missing
	Unhealthy = "unhealthy" // something is not served
)

// Severity ranks a health: the higher, the worse.
func Severity(health string) int { return slices.Index([]string{OK, Degraded, Unhealthy}, health) }

// Scope is what a finding counts for.
type Scope int

const (
	// Cluster findings make up the cluster's health.
	Cluster Scope = iota
	// Edges is the scope of any finding about an edge.
	Edges
	// Clients findings change no health.
	Clients
	// Promises findings report that events were lost, or would be. They change no health.
	Promises
)

// Kind is a row of the catalogue.
type Kind struct {
	// Name appears in the API, in metrics and in the replicated alarms.
	Name string
	// Cause is the nearest probable cause of ITU-T X.733, spelled as in IANA-ITU-ALARM-TC-MIB.
	Cause string
	Scope Scope

	// Problem means that the finding is shown as a problem even if its health is OK.
	Problem bool
	// Trial means that linkctl trial shows it too.
	Trial bool
	// Passes means that it can outlast a node's restart or rejoin by some seconds.
	Passes bool
	// StopsEdge means that an edge with it does not serve.
	StopsEdge bool

	// Grace is how long a pending finding may last before it is shown and becomes an alarm. A standby's
	// progress extends that of a promise. With 0, the finding is never pending.
	Grace time.Duration
	// Incident means that each text is a separate occurrence, whose alarm at once replaces the previous one.
	Incident bool
}

// catalogue does not change once the package is initialised.
var catalogue []Kind

func define(k Kind) Kind {
	catalogue = append(catalogue, k)
	return k
}

// Kinds returns the catalogue.
func Kinds() []Kind { return slices.Clone(catalogue) }

// Lookup returns the kind with a name, and whether the catalogue has it. A newer node can report one that it lacks.
func Lookup(name string) (Kind, bool) {
	for _, k := range catalogue {
		if k.Name == name {
			return k, true
		}
	}
	return Kind{Name: name, Cause: "other"}, false
}

// KindOf returns a finding's kind.
func KindOf(f *apipb.Finding) Kind {
	k, _ := Lookup(f.Name)
	return k
}

// New returns a finding about an object, such as a switch or a node. The empty object is the cluster.
func (k Kind) New(health, object, remedy, format string, args ...any) *apipb.Finding {
	return &apipb.Finding{Name: k.Name, Object: object, Health: health, Todo: remedy, Text: fmt.Sprintf(format, args...), Client: k.Scope == Clients}
}

// Matches reports whether a finding is of this kind.
func (k Kind) Matches(f *apipb.Finding) bool { return f.Name == k.Name }

// ScopeOf returns what a finding counts for.
func ScopeOf(f *apipb.Finding) Scope {
	switch {
	case f.Edge:
		return Edges
	case f.Client:
		return Clients
	}
	return KindOf(f).Scope
}

// IsProblem reports whether a finding is shown as a problem, and not as a note.
func IsProblem(f *apipb.Finding) bool { return f.Health != OK || KindOf(f).Problem }

// Excluded begins the text with which a node reports that the cluster runs without it. Nodes compare it.
const Excluded = "is excluded from the cluster: "

// IsExcluded reports whether a running member has no leader, and has reported that the cluster runs without it.
func IsExcluded(m *apipb.Member) bool {
	isExclusion := func(f *apipb.Finding) bool { return NodeOutside.Matches(f) && strings.HasPrefix(f.Text, Excluded) }
	return m.Leader == "" && slices.ContainsFunc(m.Findings, isExclusion)
}

// IsStalledDisk reports whether a finding's node stores nothing. DiskStalled is only that node's own alarm.
func IsStalledDisk(f *apipb.Finding) bool { return DiskSlow.Matches(f) && f.Health == Unhealthy }

// IsFullDisk reports whether a finding's node can exit at its next write, and may then not start again.
func IsFullDisk(f *apipb.Finding) bool { return DiskNearlyFull.Matches(f) && f.Health == Unhealthy }
