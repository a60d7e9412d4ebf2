package ownset

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// targetKey begins the key of a device's note. The value is a Target as JSON: never rename a field.
const targetKey = "target/"

// Target describes a device's subscriptions. The zero Target stands for none.
type Target struct {
	User string `json:"user"`
	// Packages begins with that of the calls. The order of the others means nothing.
	Packages []xsi.Package `json:"packages"`
}

// Equal reports whether two targets bring the same events.
func (t Target) Equal(other Target) bool {
	return t.User == other.User && len(t.Packages) == len(other.Packages) && t.IsWithin(other.Packages)
}

// IsWithin reports whether a list has all of the target's packages.
func (t Target) IsWithin(packages []xsi.Package) bool {
	return !slices.ContainsFunc(t.Packages, func(p xsi.Package) bool { return !slices.Contains(packages, p) })
}

// Fact notes the target as the active link's for a device.
func (t Target) Fact(device string) *fsmpb.Fact {
	note := &fsmpb.Note{Key: targetKey + device}
	if t.User != "" {
		note.Value, _ = json.Marshal(t) // it has only strings
	}
	return &fsmpb.Fact{Notes: []*fsmpb.Note{note}}
}

// Targets returns those among a switch's notes, by device.
func Targets(notes map[string]string) map[string]Target {
	targets := make(map[string]Target)
	for key, value := range notes {
		if name, ok := strings.CutPrefix(key, targetKey); ok {
			targets[name] = decodeTarget(value)
		}
	}
	return targets
}

func decodeTarget(note string) (t Target) {
	if err := json.Unmarshal([]byte(note), &t); err != nil || len(t.Packages) == 0 {
		return Target{}
	}
	return t
}

// target describes the subscriptions that the device has.
func (d *device) target() Target {
	t := Target{User: d.user}
	for _, sub := range d.subscriptions {
		t.Packages = append(t.Packages, sub.event)
	}
	return t
}

// obtainable returns a target without the packages whose services the device's user lacks.
func (d *device) obtainable(t Target) Target {
	t.Packages = slices.DeleteFunc(slices.Clone(t.Packages), func(p xsi.Package) bool { return slices.Contains(d.lacking, p) })
	return t
}
