package callgraph

import "cmp"

// noteFlags is the form that the roles' states have in a note. That form is stored data.
// Add no flag: a new state is a field with its number, which is zero below its feature level.
type noteFlags struct {
	phone, restricted, preset, withheld, masked           bool
	dialled, alerts, caller, answered, ringing, abandoned bool
	room, host, idle, leftFirst                           bool
	held, resuming, consulting, swapped, recalled         bool
	taken, gaveUp, announcing, listens                    bool
	hanging, released, dormant                            bool
}

func (c *Channel) noteFlags() noteFlags {
	return noteFlags{
		phone: c.IsPhone(), restricted: c.IsRestricted(),
		preset: c.HasPresetNumber(), withheld: c.IsWithheld(), masked: c.shownID == replacedID,
		dialled: c.WasDialled(), alerts: c.origin == alertedByPBX, caller: c.IsCaller(), answered: c.HasAnswered(),
		ringing: c.isRinging(), abandoned: c.IsAbandoned(),
		room: c.InRoom(), host: c.seat == hostSeat, idle: c.isIdle(), leftFirst: c.departure == leftPeer,
		held: c.IsHeld(), resuming: c.hold == resuming, consulting: c.IsConsulting(), swapped: c.IsSwapped(),
		recalled: c.purpose == recallDial,
		taken:    c.isTaken(), gaveUp: c.isGivenUp(), announcing: c.offer == announcing, listens: c.IsListener(),
		hanging: c.IsHangingUp(), released: c.connection == released, dormant: c.presence == dormant,
	}
}

// restoreStates is the inverse of noteFlags.
func (c *Channel) restoreStates(f noteFlags) {
	c.naming = stateIf(f.phone, namedByEndpoint)
	c.rights = stateIf(f.restricted, transfersBarred)
	c.firstNumber = stateIf(f.preset, numberPreset)
	c.presentation = stateIf(f.withheld, presentationWithheld)
	c.shownID = stateIf(f.masked, replacedID)

	c.origin = cmp.Or(stateIf(f.alerts, alertedByPBX), stateIf(f.dialled, dialledOut))
	c.standing = standingOf(f.caller, f.answered)
	c.alerting = stateIf(f.ringing, ringing)
	c.dial = stateIf(f.abandoned, dialAbandoned)

	c.bridgeKind = stateIf(f.room, RoomBridge)
	c.seat = stateIf(f.host, hostSeat)
	c.attendance = stateIf(f.idle, idle)
	c.departure = stateIf(f.leftFirst, leftPeer)

	c.hold = cmp.Or(stateIf(f.held, holdsCall), stateIf(f.resuming, resuming))
	c.consultation = cmp.Or(stateIf(f.swapped, backInFirstCall), stateIf(f.consulting, inSecondCall))
	c.purpose = stateIf(f.recalled, recallDial)

	c.wait = waitStateOf(f.taken, f.gaveUp)
	c.offer = stateIf(f.announcing, announcing)
	c.hearing = stateIf(f.listens, hearsByTap)

	c.life = stateIf(f.hanging, hangingUp)
	c.connection = stateIf(f.released, released)
	c.presence = stateIf(f.dormant, dormant)
}

// note returns the channel's note in a checkpoint.
func (c *Channel) note() string {
	flags := c.noteFlags()
	return encode(c.appendFields(make([]field, 0, 80), &flags))
}

// appendFields omits the evidence of lists, and the data that must stay out of the Raft log: collected
// digits, and the name of an external caller. That name is kept if the call's record has it, and no
// further event will show it. Append new fields: the order is part of the format.
func (c *Channel) appendFields(list []field, f *noteFlags) []field {
	list = append(list, []field{
		{"name", &c.Name}, {"endpoint", &c.Endpoint}, {"device", &c.Device}, {"phone", &f.phone}, {"preset", &f.preset},
		{"withheld", &f.withheld}, {"home", &c.Context}, {"restricted", &f.restricted}, {"exten", &c.exten}, {"desc", &c.Phase},
		{"dialled", &f.dialled}, {"ringing", &f.ringing}, {"caller", &f.caller}, {"answered", &f.answered}, {"held", &f.held},
		{"heldPeer", &c.heldPeer}, {"heldLine", &c.heldLine}, {"resuming", &f.resuming}, {"double", &f.consulting}, {"swapped", &f.swapped},
		{"hanging", &f.hanging}, {"request", &c.request}, {"leftFirst", &f.leftFirst}, {"abandoned", &f.abandoned},
		{"released", &f.released}, {"failed", &c.failed}, {"bridge", &c.Bridge}, {"place", &c.place}, {"room", &f.room},
		{"host", &f.host}, {"idle", &f.idle}, {"pair", &c.Pair}, {"dialler", &c.Dialler}, {"successor", &c.successor}, {"awaits", &c.awaits},
		{"recalls", &c.recalls}, {"recalled", &f.recalled}, {"queue", &c.Queue}, {"taken", &f.taken}, {"app", &c.App},
		{"agent", &c.agent}, {"call", &c.Call}, {"private", &c.private}, {"listens", &f.listens},
		{"tap", &c.Tap.Target}, {"tapClient", &c.Tap.Client}, {"tapMode", &c.Tap.Mode}, {"tapMuted", &c.Tap.Muted},
		{"masked", &f.masked}, {"refusal", &c.refusal}, {"gaveUp", &f.gaveUp}, {"exited", &c.exited}, {"announcing", &f.announcing},
		{"alerts", &f.alerts}, {"holdEvent", &c.HoldEvent}, {"moveEvent", &c.MoveEvent}, {"peers", &c.Peers}, {"dormant", &f.dormant},
		{"dialplan", (*int32)(&c.dialplan)},
		{"addressee", &c.addressee}, {"line", (*int32)(&c.line)}, {"privacy", (*int32)(&c.privacy)},
		{"counterpart", &c.counterpart}, {"queueStep", &c.queueStep},
	}...)
	if c.IsPhone() || f.masked && !c.IsWithheld() && c.InCall() && c.Call.followed {
		list = append(list, field{"callerName", &c.callerName})
	}
	if v := c.Visit; v != nil {
		list = append(list, field{"visit", &v.ID}, field{"visitWait", &v.waitMS}, field{"visitPlaying", &v.Playing}, field{"visitSteps", &v.Steps})
	}
	if r := c.Records; r != nil {
		list = append(list, field{"records", &r.Of}, field{"recording", &r.Name}, field{"recordingPaused", &r.Paused}, field{"recordingRuns", &r.runs})
	}
	return list
}
