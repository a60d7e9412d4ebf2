package budget

import (
	"maps"
	"slices"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// reportedAtOnce bounds the barred devices in one report.
const reportedAtOnce = 256

// Accounts has a node's account for each switch. It is safe for concurrent use.
type Accounts struct {
	Node string
	View func() *fsm.State

	bySwitch sync.Map
}

// Of returns a switch's account.
func (all *Accounts) Of(sw string) *Account {
	a, ok := all.bySwitch.Load(sw)
	if !ok {
		a, _ = all.bySwitch.LoadOrStore(sw, &Account{all: all, sw: sw, barred: make(map[string]bool)})
	}
	return a.(*Account)
}

// Applies reports whether a switch, which may be nil, has a budget.
func Applies(sw *fsm.Switch) bool { return sw.GetTrial().GetStated() > 0 }

// Account counts a node's associations with one switch. It does so without a trial too, because one can begin at any time.
type Account struct {
	all *Accounts
	sw  string

	mu sync.Mutex
	// open counts connections and attempts, and wanted those that the node should have.
	open, wanted int
	// granted falls before a report is proposed, and rises only after one is committed.
	granted int
	// refusal and barred are yet to be committed.
	refusal string
	barred  map[string]bool
}

// trial returns nil unless the switch has a budget.
func (a *Account) trial() *fsmpb.Trial {
	if sw, _ := a.all.View().Switch(a.sw); Applies(sw) {
		return sw.Trial
	}
	return nil
}

// Open reports whether the node may connect now. If so, Close must follow.
func (a *Account) Open() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if t := a.trial(); t != nil && a.open >= min(a.granted, Count(t.Held, a.all.Node)) {
		return false
	}
	a.open++
	return true
}

// Close notes the end of a connection or attempt.
func (a *Account) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open--
}

// Want sets the number of associations that the node should have.
func (a *Account) Want(n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.wanted = n
}

// Refused lowers the budget by an association that the caller is closing.
func (a *Account) Refused(reason string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.granted = max(min(a.granted, a.open)-1, 0)
	a.refusal = reason
}

// Bar forbids new monitors on a device, on all nodes.
func (a *Account) Bar(device string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.barred[device] = true
}

// Barred reports whether a trial forbids a new monitor on a device.
func (a *Account) Barred(device string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := a.trial()
	return t != nil && (a.barred[device] || bars(t, device))
}

func bars(t *fsmpb.Trial, device string) bool {
	_, listed := slices.BinarySearch(t.Barred, device)
	return listed || t.AllBarred
}

// Report returns the report that is due, or nil. Committed must follow before the next one if it is applied.
func (a *Account) Report() *fsmpb.TrialUse {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := a.trial()
	if t == nil || a.refusal != "" && a.open > a.granted { // the refused association is still closing
		return nil
	}
	maps.DeleteFunc(a.barred, func(device string, _ bool) bool { return bars(t, device) })
	held := Count(t.Held, a.all.Node)
	available := min(Count(t.Allowed, a.all.Node), int(t.Budget)-len(t.Held)+held)
	needed := min(max(a.open, a.wanted), max(held, available))
	if a.refusal != "" {
		needed = a.granted
	}
	if needed == held && needed == a.granted && a.refusal == "" && len(a.barred) == 0 {
		return nil
	}
	a.granted = min(a.granted, needed)
	barred := slices.Sorted(maps.Keys(a.barred))
	return &fsmpb.TrialUse{Node: a.all.Node, Held: uint32(needed), Refusal: a.refusal, Barred: barred[:min(len(barred), reportedAtOnce)]}
}

// Committed takes the associations that the state machine has granted for a report.
func (a *Account) Committed(report *fsmpb.TrialUse, granted int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.refusal == report.Refusal { // a later refusal has its own report
		a.granted, a.refusal = granted, ""
	}
}
