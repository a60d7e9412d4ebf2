package asterisk

import (
	"errors"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A consultation is Asterisk's attended transfer by feature code: one channel holds one call and
// talks in the other. Calls that a phone has on two channels are the phone's to join.

// errNoTransferRight refuses a consultation whose code Asterisk would send to the other party as DTMF.
var errNoTransferRight = softswitch.ErrIncompatible.Because("the phone may not transfer: give its endpoint set_var = CHANNEL(dtmf_features)=T in pjsip.conf")

func (r *request) consult() error {
	exten, err := r.destination()
	if err != nil || strings.Trim(exten, "0123456789*+") != "" { // it is entered as DTMF
		return errDestination.Because("a consultation on Asterisk can dial only digits, * and +")
	}
	c, err := r.pin(r.consulter)
	if err != nil {
		return err
	}
	if err := r.awaitBridge(c); err != nil {
		return err
	}
	own, err := r.checkTransfer(c, exten)
	if err != nil {
		return err
	}
	switch features, err := r.get(c.ID, "CHANNEL(dtmf_features)"); {
	case err != nil:
		return err
	case !strings.Contains(features, "T"):
		return errNoTransferRight
	}
	byCode, err := getter(r.get).codeContextOf(c.ID)
	if err != nil {
		return err
	}
	keys, context, err := r.planKeys(own, byCode.name)
	if err != nil {
		return err
	}
	first, err := r.prepareCall(c, keys)
	if err != nil {
		return err
	}
	if set, _ := r.assignments(); len(set) > 0 { // the consultation inherits them from the channel
		defer r.WithEventLock(func() { r.resetPrivate(c, set, first) })
		if err := r.do(setPrivate(c, set)...); err != nil {
			return err
		}
	}
	atxfer := ami.NewAction("Atxfer", "Channel", c.ID, "Exten", keys)
	if context != byCode.name {
		if err := r.do(saveTransferContext(c.ID, byCode.variable)); err != nil {
			return err
		}
		defer r.WithEventLock(func() { r.restoreTransferContext(c.ID, byCode.variable) })
		atxfer.Headers = append(atxfer.Headers, ami.Header{Key: "Context", Value: context})
	}
	return r.startConsultation(atxfer, c, first, exten)
}

// consulter is the finder of a channel that can start a consultation.
func (r *request) consulter(g *callgraph.Graph) (*callgraph.Channel, error) {
	switch c, err := r.Connected(g); {
	case err != nil:
		return nil, err
	case g.HeldCall(c) != nil || c.IsHeld() || g.IsAlone(c) && !isEnteringBridge(c):
		return nil, errWrongState
	case c.IsRestricted() && !r.Model.trusted(c): // Atxfer would lift the restriction
		return nil, softswitch.ErrIncompatible.Because("an external party may not transfer")
	default:
		return c, nil
	}
}

// planKeys returns a consultation's keys and context. It prefers that of the channel's feature codes to the phone's own.
func (r *request) planKeys(own transferCheck, byCode string) (keys, context string, err error) {
	t, err := r.preferContext(own, byCode)
	if err != nil {
		return "", "", err
	}
	keys, err = r.keysFor(t)
	if errors.Is(err, errCutShort) && t != own { // a catch-all there can keep Asterisk collecting
		t = own
		keys, err = r.keysFor(t)
	}
	return keys, t.context, err
}

// prepareCall makes a channel accept a consultation's keys, bars transfers by its call's external parties, and
// returns that call. The channel's own rights stay as they are.
func (r *request) prepareCall(c *callgraph.Channel, keys string) (first *callgraph.Call, err error) {
	if strings.HasPrefix(keys, "+") {
		if err := r.silencePrompt(c.ID); err != nil {
			return nil, err
		}
	}
	var restrict []ami.Action
	r.WithEventLock(func() { first, restrict = c.Call, r.Model.restrictTransfers(c.Call) })
	return first, r.do(slices.DeleteFunc(restrict, func(a ami.Action) bool { return headerOf(a, "Channel") == c.ID })...)
}

// startConsultation sends an Atxfer, and cancels it if Asterisk dials another number. A dialplan that Holdline
// cannot read may end the collection early.
func (r *request) startConsultation(atxfer ami.Action, c *callgraph.Channel, first *callgraph.Call, exten string) error {
	var wrong *callgraph.Call
	err := r.await(atxfer, func() bool {
		switch {
		case c.Call == nil || r.Model.Channels[c.ID] == nil:
			r.Refuse(errNoConnection)
		case c.Call == first:
			return false
		case r.Model.HeldCall(c) == first && r.Model.dialsOtherThan(c, exten):
			wrong = c.Call
			return true
		default:
			r.Result.Connection = &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Device}
		}
		r.Settle()
		return true
	})
	if err != nil || wrong == nil {
		return err
	}
	r.verify = func() error {
		if c.Call != wrong || !c.IsConsulting() {
			return errCutShort // it has ended by itself, and the other party would receive the code
		}
		return nil
	}
	if err := r.do(ami.NewAction("CancelAtxfer", "Channel", c.ID)); err != nil {
		return err
	}
	return errCutShort
}

// dialsOtherThan reports whether the Local channel in a consultation's bridge was created for another extension.
func (p *pbxModel) dialsOtherThan(c *callgraph.Channel, exten string) bool {
	return slices.ContainsFunc(p.Bridges[c.Bridge], func(x *callgraph.Channel) bool {
		target, isLocal := strings.CutPrefix(x.Name, "Local/")
		return isLocal && !strings.HasPrefix(target, exten+"@")
	})
}

// isEnteringBridge reports whether a call in which a channel is alone has been answered, so that a bridge follows.
func isEnteringBridge(c *callgraph.Channel) bool {
	return c.Call.Find(func(x *callgraph.Channel) bool { return x.HasAnswered() && x.Dialler != nil }) != nil
}

// awaitBridge waits while a channel's call has been answered and its parties are still entering
// their bridge. Established is reported at the answer, a moment before a transfer is possible.
func (r *request) awaitBridge(c *callgraph.Channel) error {
	if r.Await(nil, func() bool { return c.Call == nil || !r.Model.IsAlone(c) || !isEnteringBridge(c) }) != nil {
		return errWrongState // nothing has been written
	}
	return r.checkConnection()
}

// consulting pins the channel that talks in the request's active call and holds its held one.
func (r *request) consulting() (c *callgraph.Channel, active, held *callgraph.Call, err error) {
	c, err = r.pin(func(g *callgraph.Graph) (*callgraph.Channel, error) {
		c, other, err := r.Consulting(g)
		if err == nil {
			active, held = c.Call, other
		}
		return c, err
	})
	return c, active, held, err
}

// reconnect ends the active call, which after an AlternateCall is the first one.
func (r *request) reconnect() error {
	c, active, _, err := r.consulting()
	if err != nil {
		return err
	}
	var swapped bool
	r.WithEventLock(func() { swapped = c.IsSwapped() })
	return r.leaveSide([]*callgraph.Channel{c}, active, swapped)
}

func (r *request) transfer() error {
	c, active, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.until(ami.NewAction("Hangup", "Channel", c.ID, "Cause", "16"), func() bool { return r.Joined(r.Model.Graph, active, held) })
}

func (r *request) conference() error {
	c, active, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.feature(c, "atxferthreeway", r.until, func() bool { return r.Joined(r.Model.Graph, active, held) })
}

func (r *request) alternate() error {
	c, _, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.feature(c, "atxferswap", r.until, func() bool { return c.Call == held })
}

// feature enters a code of features.conf on a channel, as its user would. last writes its last digit.
func (r *request) feature(c *callgraph.Channel, name string, last func(ami.Action, func() bool) error, shows func() bool) error {
	code, err := r.get(c.ID, "FEATURE("+name+")")
	if err != nil {
		return err
	}
	if code == "" {
		return softswitch.ErrIncompatible.Because("Asterisk has no code for this service: set " + name + " in the [general] of features.conf")
	}
	var keys []ami.Action
	for _, digit := range code {
		keys = append(keys, playDTMF(c, digit, true))
	}
	if err := r.do(keys[:len(keys)-1]...); err != nil {
		return err
	}
	return last(keys[len(keys)-1], shows)
}
