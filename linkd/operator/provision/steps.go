package provision

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// step is what is applied at once.
type step []*fsmpb.Command

// steps carry a change out. New links and switches are there before old ones leave.
func (c *Change) steps() (out []step) {
	v, to := c.v, c.To
	have, want := wanted(c.Now), wanted(to)
	if who := clientStep(v, have.clients, want.clients); len(who) > 0 {
		out = append(out, who)
	}
	next := proto.CloneOf(v.Settings())
	settings(to, next)
	if !proto.Equal(next, v.Settings()) {
		out = append(out, step{{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: next}}}})
	}
	newSwitches, oldSwitches := differences(have.switches, want.switches, (*fsm.Switch).GetName)
	for _, sw := range newSwitches {
		out = append(out, step{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}}})
	}
	for _, sw := range want.switches {
		out = append(out, deviceSteps(sw.Name, have.devices[sw.Name], want.devices[sw.Name])...)
	}
	// Links come late, and at once: while standbys are opened anew a leader's death costs events.
	newLinks, oldLinks := differences(have.links, want.links, (*fsm.Link).GetName)
	for _, l := range newLinks {
		if old, ok := v.Link(l.Name); ok && old.Switch != l.Switch { // its name is all that stays
			out = append(out, goes(old)...)
		}
		out = append(out, step{{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: l}}}})
	}
	for _, l := range oldLinks {
		out = append(out, goes(l)...)
	}
	for _, sw := range oldSwitches {
		out = append(out, step{{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: sw.Name}}}})
	}
	return out
}

// goes takes a link out. It is disabled first, so that another one takes over.
func goes(l *fsm.Link) []step {
	l = proto.CloneOf(l)
	l.Disabled = true
	return []step{
		{{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: l}}}},
		{{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: l.Name}}}},
	}
}

// differences are the objects that are new or changed, and those that are gone.
func differences[M proto.Message](have, want []M, name func(M) string) (put, gone []M) {
	was := make(map[string]M, len(have))
	for _, m := range have {
		was[name(m)] = m
	}
	for _, m := range want {
		if old, ok := was[name(m)]; !ok || !proto.Equal(old, m) {
			put = append(put, m)
		}
		delete(was, name(m))
	}
	for _, m := range have {
		if _, ok := was[name(m)]; ok {
			gone = append(gone, m)
		}
	}
	return put, gone
}

// deviceSteps change a switch's devices, so many at a time as no event has to wait for.
func deviceSteps(sw string, have, want []*fsmpb.DeviceSetup) (out []step) {
	put, gone := differences(have, want, (*fsmpb.DeviceSetup).GetId)
	for some := range slices.Chunk(gone, batch) {
		del := &fsmpb.DeleteDevices{Switch: sw}
		for _, d := range some {
			del.Devices = append(del.Devices, d.Id)
		}
		out = append(out, step{{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: del}}})
	}
	// A name that moves is taken from the one before it is given to the other.
	left := make(map[*fsmpb.DeviceSetup]bool, len(gone))
	for _, d := range gone {
		left[d] = true
	}
	stay := slices.DeleteFunc(slices.Clone(have), func(d *fsmpb.DeviceSetup) bool { return left[d] })
	return append(out, storing(sw, append(givingUp(stay, put), put...))...)
}

// storing are the steps that store devices.
func storing(sw string, devices []*fsmpb.DeviceSetup) (out []step) {
	for some := range batches(devices) {
		out = append(out, step{{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: sw, Devices: some}}}})
	}
	return out
}

// givingUp are devices as they are, without the aliases that others are to have.
func givingUp(have, put []*fsmpb.DeviceSetup) (out []*fsmpb.DeviceSetup) {
	to := make(map[string]string)
	for _, d := range put {
		to[d.Id] = d.Id // an alias may become a DN of its own
		for _, a := range d.Aliases {
			to[a] = d.Id
		}
	}
	for _, d := range have {
		moves := func(a string) bool { return to[a] != "" && to[a] != d.Id }
		if slices.ContainsFunc(d.Aliases, moves) {
			d = proto.CloneOf(d)
			d.Aliases = slices.DeleteFunc(d.Aliases, moves)
			out = append(out, d)
		}
	}
	return out
}

// batches cuts devices into what one command may hold; no device stands in one twice.
func batches(all []*fsmpb.DeviceSetup) iter.Seq[[]*fsmpb.DeviceSetup] {
	return func(yield func([]*fsmpb.DeviceSetup) bool) {
		start, size, seen := 0, 0, make(map[string]bool)
		for i, d := range all {
			n := proto.Size(d) + 8
			if i > start && (i-start == batch || size+n > maxBytes || seen[d.Id]) {
				if !yield(all[start:i]) {
					return
				}
				start, size = i, 0
				clear(seen)
			}
			size += n
			seen[d.Id] = true
		}
		if start < len(all) {
			yield(all[start:])
		}
	}
}

// maxBytes is what devices of one command may take: much less than an entry.
const maxBytes = 64 << 10
