package freeswitch

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The requests of a phone with two calls. Their commands are in consultation.go.

// newConsultation must be called with the event lock held.
func (r *request) newConsultation(phone, caller *callgraph.Channel, target string) consultation {
	k := consultation{
		phone: legOf(phone.ID), caller: legOf(caller.ID), target: legOf(target),
		outbound: caller.WasDialled() && !caller.IsPhone(), callerNumber: esl.Phrase("anonymous"), home: r.extensionOf(phone.Device),
		domain: esl.Name(r.own.Domain), crosses: caller.Call.Crosses(), matchesRows: r.o.State.Level() >= levelMatchingRows,
	}
	party := caller.Call.Find(func(x *callgraph.Channel) bool { return x.Device != phone.Device && x.Talks() })
	if party == nil || party.IsWithheld() {
		return k
	}
	if number := esl.Number(caller.Call.Shown(party.Device)); number.Valid() {
		k.callerNumber = number
	}
	return k
}

// destinationOf returns a dump's destination number, percent-encoded unless it is a plain number.
func destinationOf(dump esl.Event) esl.Word {
	if number := esl.Number(dump[destination]); number.Valid() {
		return number
	}
	if text := esl.Data(dump[destination]); text.Valid() {
		return text
	}
	return esl.Phrase("unknown")
}

func (r *request) consult() error {
	to, err := r.routedDestination()
	if err != nil {
		return err
	}
	dump, err := r.awaitMedia()
	if err != nil {
		return err
	}
	var phone callgraph.Channel // a copy, for use without the event lock
	var first, caller string
	var k consultation
	err = r.withModel(func(p *pbxModel) error {
		c, err := r.phone(p)
		if err != nil {
			return err
		}
		if p.HeldCall(c) != nil || p.peer(c) == nil {
			return softswitch.ErrWrongState
		}
		phone, first, caller = *c, c.Call.Name, p.peer(c).ID
		k, r.pins = r.newConsultation(c, p.peer(c), r.jobID()), pinned(c, p.peer(c))
		return nil
	})
	if err != nil {
		return err
	}
	k.music, err = r.musicOf(dump, caller)
	if err != nil {
		return err
	}
	command, err := r.consultCommand(k, &phone, dump, to)
	if err != nil {
		return err
	}
	if err := r.endKeyHold(dump); err != nil {
		return err
	}
	return r.until(func(p *pbxModel) bool {
		switch c := p.Channels[phone.ID]; {
		case !c.InCall():
			r.Refuse(softswitch.ErrNoConnection)
		case c.Call.Name != first:
			r.Result.Connection = &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Device}
		case r.last.Name() == "CHANNEL_EXECUTE_COMPLETE" && r.last["Application"] == "att_xfer" && r.last[channelID] == c.ID:
			r.Refuse(softswitch.ErrUnrouted) // it has dialled nothing
		default:
			return false
		}
		return true
	}, command)
}

// endKeyHold precedes a consultation, in which a phone that still held by its own key would hear nothing.
func (r *request) endKeyHold(dump esl.Event) error {
	byKey, err := r.holdsByKey(dump)
	if err != nil || !byKey {
		return err
	}
	return r.resumeOnPhone(dump[channelID])
}

func (r *request) consultCommand(k consultation, phone *callgraph.Channel, dump esl.Event, to target) (esl.Command, error) {
	v := r.dialVariables()
	v.Set("origination_caller_id_number", esl.Data(phone.Device))
	granted, err := r.rightsOf(dump, phone.Endpoint)
	if err != nil {
		return esl.Command{}, err
	}
	dial := r.dial(to.word, granted, v)
	r.limitEffects(&dial, dump, r.readRoute(phone.ID, phone.Device, k.crosses, to))
	k.recorders, k.phoneLeads, k.hasLoopback = recordedBy(dump), dump[otherType] == "originatee", true
	k.dialled = destinationOf(dump)
	reserve, err := r.reserveStandby(dump)
	if err != nil {
		return esl.Command{}, err
	}
	if err := r.addRingback(v); err != nil {
		return esl.Command{}, err
	}
	present, err := r.presentCallerID(&dial, phone, dump)
	if err != nil {
		return esl.Command{}, err
	}
	steps := reserve.then(present...).then(r.presentPhone(v, phone.Endpoint, dump)...)
	if phone.IsHeld() {
		steps = steps.then(k.beginFromHold(dial)...)
	} else {
		steps = steps.then(k.begin(nil, dial)...)
	}
	by, err := r.runnerOf(phone.ID, dump)
	return by.command(steps.whileLive(k.phone, k.caller, k.caller)), err
}

// twoCalls are the calls of a request, and the channels next to their phone. They are for use with the event lock held.
type twoCalls struct {
	active, held *callgraph.Call
	phone        *callgraph.Channel // in the active call
	heldLine     *callgraph.Channel // the phone's channel in the held call; nil if one channel has both
	peer         *callgraph.Channel // of phone; nil until the answer
	next         *callgraph.Channel // see nextTo
	waiting      *callgraph.Channel // the held channel
	dump         esl.Event          // of phone; set by planTwoCalls
	heldDump     esl.Event          // of heldLine; set by planTwoCalls
	runner       runner             // of phone; set by planTwoCalls
}

func (t twoCalls) pins() pins { return pinned(t.phone, t.heldLine, t.peer, t.waiting) }

func (r *request) twoCalls(p *pbxModel) (twoCalls, error) {
	c, err := r.phone(p)
	if err != nil {
		return twoCalls{}, err
	}
	t := twoCalls{active: c.Call, held: p.Calls[r.Second.GetCall()], phone: c, peer: p.peer(c), next: p.nextTo(c)}
	switch {
	case t.held == nil || t.held == t.active:
	case p.HeldCall(c) == t.held:
		t.waiting = p.waitingFor(c)
	case p.HeldCall(c) == nil:
		t.heldLine = t.held.Find(func(x *callgraph.Channel) bool { return x.Device == c.Device && x.Talks() && p.HeldCall(x) == nil })
		if t.heldLine != nil {
			t.waiting = p.peer(t.heldLine)
		}
	}
	if t.waiting == nil {
		return t, softswitch.ErrNoConsultation
	}
	return t, nil
}

// consultationOf needs an answered active call, and must be called with the event lock held.
func (r *request) consultationOf(t twoCalls) consultation {
	caller, target := t.waiting, t.peer
	if t.heldLine == nil && t.phone.IsSwapped() {
		caller, target = target, caller
	}
	k := r.newConsultation(t.phone, caller, target.ID)
	k.dialled = destinationOf(t.dump)
	if t.heldLine != nil {
		k.recorders = recordedBy(t.dump, t.heldDump)
	} else {
		k.phoneLeads, k.hasLoopback = t.dump[variable+leads] == "true", t.dump[variable+consultsBy] == target.ID
	}
	return k
}

// planTwoCalls waits for the active call's bridge, and runs plan with the event lock held. attXfer tells it that the
// phone's channel runs that application.
func (r *request) planTwoCalls(plan func(t twoCalls, attXfer bool) error) (t twoCalls, err error) {
	r.WithEventLock(func() { t, err = r.twoCalls(r.Model) })
	if err != nil {
		return t, err
	}
	dump, err := r.awaitMedia()
	if err != nil {
		return t, err
	}
	by, err := r.runnerOf(t.phone.ID, dump)
	if err != nil {
		return t, err
	}
	var heldDump esl.Event
	if t.heldLine != nil {
		heldDump, err = r.dump(t.heldLine.ID)
		if err != nil {
			return t, err
		}
	}
	r.WithEventLock(func() {
		t, err = r.twoCalls(r.Model) // a party may have left meanwhile
		t.dump, t.heldDump, t.runner = dump, heldDump, by
		if err == nil {
			err = plan(t, t.heldLine == nil && dump[variable+"soft_holding_uuid"] != "")
		}
	})
	return t, err
}

// reconnect ends the active call at its other side. FreeSWITCH then returns the phone to the held one.
func (r *request) reconnect() error {
	if err := r.resumeConsultingPhone(); err != nil {
		return err
	}
	r.refusal = nil // the last channel has ended with the first
	return r.onConnected(func(p *pbxModel, c *callgraph.Channel) ([]esl.Command, error) {
		_, _, err := r.Consulting(p.Graph)
		return hangUp(c.Call.Channels, c), err
	})
}

// resumeConsultingPhone ends a hold by the phone's own key, in which the phone would not hear its other call.
func (r *request) resumeConsultingPhone() error {
	var held string
	err := r.withModel(func(p *pbxModel) error {
		if _, err := r.phone(p); err != nil {
			return err
		}
		c, _, err := r.Consulting(p.Graph)
		if err == nil && c.IsHeld() {
			held = c.ID
		}
		return err
	})
	if err != nil || held == "" {
		return err
	}
	dump, err := r.dump(held)
	if err != nil {
		return err
	}
	return r.endKeyHold(dump)
}

func (r *request) alternate() error {
	var k consultation
	t, err := r.planTwoCalls(func(t twoCalls, attXfer bool) error {
		switch {
		case attXfer || t.heldLine != nil:
			return softswitch.ErrNoConsultation
		case t.peer == nil || t.phone.IsHeld():
			return softswitch.ErrWrongState
		}
		k, r.pins = r.consultationOf(t), t.pins()
		return nil
	})
	if err != nil {
		return err
	}
	k.music, err = r.musicOf(t.dump, t.peer.ID)
	if err != nil {
		return err
	}
	command := t.runner.command(k.whileLive(k.alternate(legOf(t.peer.ID), legOf(t.waiting.ID))))
	return r.until(func(p *pbxModel) bool {
		switch c := p.Channels[t.phone.ID]; {
		case c.InCall() && c.Call.Name == t.held.Name:
		case !c.InCall() || p.HeldCall(c) == nil:
			r.Refuse(softswitch.ErrNoConnection)
		default:
			return false
		}
		return true
	}, command)
}

func (r *request) transfer() error {
	var commands []esl.Command
	var redial *redirection
	var to target
	t, err := r.planTwoCalls(func(t twoCalls, attXfer bool) error {
		switch {
		case t.heldLine != nil && t.peer != nil:
			k := r.consultationOf(t)
			commands = append(commands, t.runner.command(k.whileLive(k.joinLines(legOf(t.heldLine.ID)))))
		case t.heldLine != nil: // no other channel can take over the phone's dial, queue or menu
			to = target{number: t.active.Called, word: esl.Number(t.active.Called)}
			if !to.word.Valid() || !t.phone.IsCaller() {
				return softswitch.ErrWrongState
			}
			redial = new(r.blindTransfer(t.heldLine, to.word))
			commands, r.pins = hangUp([]*callgraph.Channel{t.phone}, nil), t.pins()
		case attXfer && t.peer == nil, t.phone.IsHeld(): // FreeSWITCH would drop a party
			return softswitch.ErrWrongState
		case attXfer:
			commands = hangUp([]*callgraph.Channel{t.phone}, nil)
		case t.next == t.phone: // the dial has failed, and the phone is about to return
			return softswitch.ErrWrongState
		default:
			phone := legOf(t.phone.ID)
			commands = append(commands, t.runner.command(batch{phone.hangUp()}.whileLive(phone, legOf(t.next.ID), legOf(t.waiting.ID))))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if redial != nil {
		to.dialplan, err = r.readDialplan()
		if err != nil {
			return err
		}
		m, err := r.redirect(*redial, to)
		if err != nil {
			return err
		}
		commands = append(commands, redial.before...)
		return r.until(func(p *pbxModel) bool {
			return !p.Channels[t.heldLine.ID].InCall() && r.Joined(p.Graph, t.active, t.held)
		}, append(commands, m.command)...)
	}
	return r.untilJoined(t, commands...)
}

func (r *request) conference() error {
	hasRooms, err := r.query(esl.API("module_exists mod_conference"))
	if err != nil {
		return err
	}
	var k consultation
	var steps batch // nil for att_xfer
	t, err := r.planTwoCalls(func(t twoCalls, attXfer bool) error {
		switch {
		case t.peer == nil || t.phone.IsHeld():
			return softswitch.ErrWrongState
		case attXfer:
			return nil
		case strings.TrimSpace(hasRooms) == "false":
			return softswitch.ErrNotSupported.Because("FreeSWITCH has not loaded mod_conference: add it to modules.conf.xml")
		}
		k, r.pins = r.consultationOf(t), t.pins()
		room := roomName(t.phone, t.peer, t.waiting)
		steps = k.confer(room, legOf(t.peer.ID), legOf(t.waiting.ID))
		if t.heldLine != nil {
			line := legOf(t.heldLine.ID)
			steps = batch{line.set(esl.Phrase(confers+"=%s", room))}.then(steps...).then(line.hangUp())
		}
		return nil
	})
	if err != nil {
		return err
	}
	if steps == nil {
		return r.untilJoined(t, attXferConference(t.phone))
	}
	reserve, err := r.reserveStandby(t.dump)
	if err != nil {
		return err
	}
	return r.untilJoined(t, t.runner.command(k.whileLive(reserve.then(steps...))))
}

// untilJoined settles the request when one of its calls is gone. It is refused if that call has ended instead.
func (r *request) untilJoined(t twoCalls, commands ...esl.Command) error {
	return r.until(func(p *pbxModel) bool {
		if !r.Joined(p.Graph, t.active, t.held) {
			return false
		}
		if p.Channels[t.waiting.ID] == nil || p.Channels[t.next.ID] == nil {
			r.Refuse(softswitch.ErrNoConnection)
		}
		return true
	}, commands...)
}
