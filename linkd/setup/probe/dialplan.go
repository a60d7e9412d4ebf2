package probe

import (
	"regexp"
	"strings"

	"github.com/holdline/holdline/transport/ami/inventory"
)

// The names in FreePBX's dialplan. Its login codes add queue members of this form.
const (
	freePBXContext = "from-internal"
	freePBXHints   = "ext-local"
	freePBXMember  = "Local/{dn}@from-queue/n"
	freePBXState   = "hint:{dn}@" + freePBXHints
)

// Dialplan is what an Asterisk's hints and queue members show of its dialplan.
type Dialplan struct {
	FreePBX bool
	// The values for member_interface and member_state_interface; empty: the default fits.
	MemberInterface, MemberStateInterface string
}

// RecogniseDialplan finds FreePBX, or else the form that the queue members of all phones share.
func RecogniseDialplan(lists inventory.Lists) Dialplan {
	phones := make(map[string]bool)
	for _, device := range lists.Devices() {
		phones[device.Number] = device.Kind == "station"
	}
	freePBX := Dialplan{MemberInterface: freePBXMember}
	interfaces, stateInterfaces := make(forms), make(forms)
	for _, m := range lists {
		switch {
		case m.Event() == "ExtensionStatus" && m.Get("Context") == freePBXHints:
			freePBX.MemberStateInterface = freePBXState
			freePBX.FreePBX = freePBX.FreePBX || isFreePBXHint(m.Get("Hint"))
		case m.Event() == "QueueMember":
			form, number := formOf(m.Get("Location"))
			freePBX.FreePBX = freePBX.FreePBX || form == freePBXMember
			if form == "" || phones[number] {
				state, _ := formOf(m.Get("StateInterface"))
				interfaces[form], stateInterfaces[state] = true, true
			}
		}
	}
	switch {
	case freePBX.FreePBX:
		return freePBX
	case interfaces.only() == "":
		return Dialplan{}
	}
	return Dialplan{MemberInterface: interfaces.only(), MemberStateInterface: stateInterfaces.only()}
}

func isFreePBXHint(hint string) bool {
	return strings.Contains(hint, "&Custom:DND") || strings.Contains(hint, ",CustomPresence:")
}

var splitInterface = regexp.MustCompile(`^(Local/|hint:)(\d+)(@[\w.-]{1,80}(?:/[a-z]{1,4})?)$`).FindStringSubmatch

// formOf replaces the number in an interface that names an extension. Both results are empty for any other.
func formOf(interf string) (form, number string) {
	parts := splitInterface(interf)
	if parts == nil {
		return "", ""
	}
	return parts[1] + "{dn}" + parts[3], parts[2]
}

// forms is a set of results of formOf.
type forms map[string]bool

// only returns the form if there is exactly one, and otherwise "".
func (f forms) only() string {
	for form := range f {
		if len(f) == 1 {
			return form
		}
	}
	return ""
}
