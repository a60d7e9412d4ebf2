package amiface

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Setup is a set of ways in which Asterisk installations differ. The zero value is a plain chan_pjsip
// system whose endpoints and queues are named by their numbers.
type Setup uint

// The set-ups.
const (
	ChanSIP      Setup = 1 << iota // trunk channels start Down, then Ring
	DAHDI                          // trunk channels start Pre-ring, without a caller ID
	NumericTrunk                   // the trunk's endpoint is named by an account number
	Aliases                        // endpoints are desk-<DN>, queues are queue-<DN>
	Apps                           // a second endpoint, 99<DN>, rings with each phone and never answers
	LocalMembers                   // queue members are Local/<DN>@from-queue/n, as in FreePBX
	Subroutine                     // trunks are dialled in a Gosub, so their caller ID is "s"
	EarlyMedia                     // the carrier sends 183 and no 180
	LateHangup                     // the Hangup of the party that hung up comes last
	Reloads                        // members join and leave by a reload, without their events
)

var setupNames = map[string]Setup{
	"chan-sip": ChanSIP, "dahdi": DAHDI, "numeric-trunk": NumericTrunk, "aliases": Aliases, "apps": Apps, "local-members": LocalMembers,
	"subroutine": Subroutine, "early-media": EarlyMedia, "late-hangup": LateHangup, "reloads": Reloads,
}

// SetupNames lists the names that ParseSetup accepts.
func SetupNames() []string { return slices.Sorted(maps.Keys(setupNames)) }

// ParseSetup combines set-ups by name.
func ParseSetup(names ...string) (s Setup, err error) {
	for _, name := range names {
		if setupNames[name] == 0 {
			return 0, fmt.Errorf("unknown Asterisk setup %q: use one of %s", name, strings.Join(SetupNames(), ", "))
		}
		s |= setupNames[name]
	}
	return s, nil
}

func (b *book) has(s Setup) bool { return b.f.opt.Setup&s != 0 }

// endpoint is the dial string of a device, or of the trunk to an external party.
func (b *book) endpoint(device string) string {
	tech, name := "PJSIP/", "trunk"
	switch {
	case !model.IsOutside(device) && b.has(Aliases):
		name = "desk-" + device
	case !model.IsOutside(device):
		name = device
	case b.has(DAHDI):
		return "DAHDI/1"
	case b.has(NumericTrunk):
		name = "480221"
	}
	if model.IsOutside(device) && b.has(ChanSIP) {
		tech = "SIP/"
	}
	return tech + name
}

// dialString is the argument of Dial for a device, without its technology.
func (b *book) dialString(device string) string {
	tech, name, _ := strings.Cut(b.endpoint(device), "/")
	switch {
	case !model.IsOutside(device):
		return name
	case tech == "PJSIP":
		return device + "@" + name
	}
	return name + "/" + device
}

func (b *book) queueName(dn string) string {
	if b.has(Aliases) {
		return "queue-" + dn
	}
	return dn
}

// interfaces are those of a queue member, and of its state.
func (b *book) interfaces(device string) (member, state string) {
	if b.has(LocalMembers) {
		return "Local/" + device + "@from-queue/n", "hint:" + device + "@ext-local"
	}
	return b.endpoint(device), b.endpoint(device)
}

// station finds the phone that an action names by its endpoint or its member interface.
func (b *book) station(name string) *model.Device {
	for _, d := range b.m.Devices {
		if member, _ := b.interfaces(d.ID); d.Kind == model.Station && (name == member || name == b.endpoint(d.ID)) {
			return d
		}
	}
	return nil
}

// ringApp has a phone's second endpoint ring with it.
func (b *book) ringApp(x *channel) {
	if !b.has(Apps) || x.dialler == nil || x.twin != nil || model.IsOutside(x.device) {
		return
	}
	x.twin = &channel{
		id: fmt.Sprintf("%d.%d", b.m.Now.Unix(), b.last), name: fmt.Sprintf("PJSIP/99%s-%08x", x.device, b.last), device: x.device, number: x.device,
		state: "Down", exten: "s", linked: x.linked, app: x.app,
	}
	b.last++
	b.f.tell("Newchannel", "", x.twin)
	b.f.tell("DialBegin", "", x.dialler, "Dest", x.twin, "DialString", "99"+x.device)
	b.become(x.twin, "Ringing")
}

// cancelApp ends the second endpoint's channel.
func (b *book) cancelApp(x *channel, cause int) {
	if x.twin != nil {
		b.f.tell("Hangup", "", x.twin, "Cause", cause)
		x.twin = nil
	}
}
