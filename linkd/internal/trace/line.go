package trace

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
)

// Line is a message as it is shown in one line.
type Line struct {
	Call   string // the first one that the message names
	Device string // the same, masked
	Text   string // what else matters
	// Like is equal for copies of one message that several connections brought.
	Like uint64
}

// most values that one line has, and other calls.
const (
	mostValues = 12
	mostCalls  = 3
)

// Line writes a message down.
func (m Message) Line(mask Mask) (l Line) {
	var text, calls []string
	like := fnv.New64a()
	fmt.Fprint(like, m.Name)
	about := ""
	for _, f := range m.Fields {
		shown := mask.Show(f)
		if f.Kind == Plain || !f.Kind.harmless() {
			fmt.Fprint(like, "\n", f.Name, " ", shown)
		}
		switch {
		case f.Kind == Call && l.Call == "":
			l.Call = f.Value
		case f.Kind == Call:
			if f.Value != l.Call && !slices.Contains(calls, f.Value) && len(calls) < mostCalls {
				calls = append(calls, f.Value)
			}
		case f.Kind == Device && about == "":
			about, l.Device = f.Value, shown
		case f.Label == "" || shown == "":
		case f.Kind == Device && slices.ContainsFunc(text, func(t string) bool { return strings.HasPrefix(t, f.Label+" ") }):
			// another name of the same one
		case !slices.Contains(text, f.Label+" "+shown):
			text = append(text, f.Label+" "+shown)
		}
	}
	if len(text) > mostValues {
		text = append(text[:mostValues], fmt.Sprintf("and %d more", len(text)-mostValues))
	}
	if len(calls) > 0 {
		text = append(text, "with call "+strings.Join(calls, ", "))
	}
	l.Text, l.Like = strings.Join(text, ", "), like.Sum64()
	return l
}
