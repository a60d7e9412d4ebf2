package probe

import (
	"testing"

	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
)

func TestDialplanIsRecognisedByHintsAndMembers(t *testing.T) {
	row := func(headers ...string) *ami.Message {
		return &ami.Message{Headers: ami.NewAction("", headers...).Headers}
	}
	hint := func(context, devices string) *ami.Message {
		return row("Event", "ExtensionStatus", "Exten", "101", "Context", context, "Hint", devices)
	}
	member := func(interf, state string) *ami.Message {
		return row("Event", "QueueMember", "Location", interf, "StateInterface", state)
	}
	freePBX := Dialplan{true, "Local/{dn}@from-queue/n", "hint:{dn}@ext-local"}
	phone, plain, local := hint("office", "PJSIP/101"), member("PJSIP/101", "PJSIP/101"), member("Local/101@agents", "hint:101@office")
	for name, test := range map[string]struct {
		lists inventory.Lists
		want  Dialplan
	}{
		"FreePBX without members": {inventory.Lists{hint("ext-local", "PJSIP/101&Custom:DND101,CustomPresence:101")}, freePBX},
		"FreePBX's members":       {inventory.Lists{hint("ext-local", "PJSIP/101"), plain, member("Local/101@from-queue/n", "")}, freePBX},
		"no hints for the state":  {inventory.Lists{phone, member("Local/101@from-queue/n", "")}, Dialplan{true, freePBX.MemberInterface, ""}},
		"only a context's name":   {inventory.Lists{hint("ext-local", "PJSIP/101"), plain}, Dialplan{}},
		"own form and a mobile":   {inventory.Lists{phone, local, member("Local/5550100@out", "")}, Dialplan{false, "Local/{dn}@agents", "hint:{dn}@office"}},
		"two forms":               {inventory.Lists{phone, local, plain}, Dialplan{}},
		"unusable context":        {inventory.Lists{phone, member("Local/101@a,b", "")}, Dialplan{}},
	} {
		if got := RecogniseDialplan(test.lists); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}
