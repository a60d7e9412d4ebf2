package asterisk

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/ami"
)

// FreePBX's login key takes a member's settings from AstDB, and sets a lamp. A request does the same itself,
// because that key is a toggle. Without those entries, it only adds or removes the member.

var errRestrictedQueue = softswitch.Refused("operation", "invalidAgentGroup", "the queue is restricted to its dynamic agents: add the user to them in FreePBX")

// planMembership returns the request's DN and its actions.
func (r *request) planMembership() (dn string, actions []ami.Action, err error) {
	r.WithEventLock(func() {
		planned, refusal := r.actions()
		if refusal != nil {
			err = softswitch.Refused(refusal.Category, refusal.Value, refusal.Reason)
		}
		dn, actions = r.Model.Resolve(r.Params.Device), planned
	})
	return dn, actions, err
}

// setAgentState is a script even for a pause, which would otherwise overtake a logon that is reading AstDB.
func (r *request) setAgentState() error {
	dn, actions, err := r.planMembership()
	if err != nil {
		return err
	}
	if r.Params.Option == "loggedOn" {
		return r.joinQueue(dn, actions)
	}
	return r.changeMembers(dn, actions)
}

func (r *request) joinQueue(dn string, actions []ami.Action) error {
	add := &actions[0]
	if err := r.addPenalty(add, dn); err != nil {
		return err
	}
	if err := r.nameMember(add, dn); err != nil {
		return err
	}
	if err := r.do(actions...); err != nil {
		return err
	}
	r.setLamps(*add, dn, "INUSE")
	return nil
}

// changeMembers pauses, unpauses or removes them. It continues after a queue's refusal, and returns the first.
func (r *request) changeMembers(dn string, actions []ami.Action) (refusal error) {
	for _, change := range actions {
		err := r.do(change)
		switch {
		case errors.Is(err, ami.ErrRefused):
			refusal = cmp.Or(refusal, err)
		case err != nil:
			return err
		case r.Params.Option == "loggedOff":
			r.setLamps(change, dn, "NOT_INUSE")
		}
	}
	return refusal
}

// addPenalty completes a QueueAdd. It refuses a user that a restricted queue does not list.
func (r *request) addPenalty(add *ami.Action, dn string) error {
	queue := headerOf(*add, "Queue")
	penalty, err := r.readDatabase("QPENALTY", queue+"/agents/"+dn)
	if err != nil {
		return err
	}
	if penalty != "" {
		add.Headers = append(add.Headers, ami.Header{Key: "Penalty", Value: penalty})
		return nil
	}
	restricted, err := r.readDatabase("QPENALTY", queue+"/dynmemberonly")
	if restricted == "yes" {
		return errRestrictedQueue
	}
	return err
}

// nameMember gives a QueueAdd the user's name, unless names are agent IDs.
func (r *request) nameMember(add *ami.Action, dn string) error {
	if r.own.AgentIDs {
		return nil
	}
	name, err := r.readDatabase("AMPUSER", dn+"/cidname")
	if name != "" {
		setHeader(*add, "MemberName", name)
	}
	return err
}

// setLamps sets the login keys of a user's devices after a change of the member that those keys toggle. The change
// stands if that fails.
func (r *request) setLamps(change ami.Action, dn, state string) {
	if !strings.HasPrefix(headerOf(change, "Interface"), "Local/"+dn+"@from-queue") {
		return
	}
	listed, _ := r.readDatabase("AMPUSER", dn+"/device") // without it, the device has the user's number
	devices := strings.Split(cmp.Or(listed, dn), "&")
	for _, device := range slices.DeleteFunc(devices, func(name string) bool { return name == "" || !dialable(name) }) {
		lamp := "DEVICE_STATE(Custom:QUEUE" + device + "*" + headerOf(change, "Queue") + ")"
		if _, err := r.query(setvar("", lamp, state)); err != nil {
			r.log.Info("cannot set the lamp of the login key", "intent", r.Intent, "device", device, "error", err)
		}
	}
}

// readDatabase returns an entry of AstDB; empty if there is none, or if the AMI user may not read it.
func (r *request) readDatabase(family, key string) (string, error) {
	answer, err := r.query(ami.NewAction("DBGet", "Family", family, "Key", key))
	if errors.Is(err, ami.ErrRefused) {
		return "", nil
	}
	if len(answer.Rows) == 0 {
		return "", err
	}
	return answer.Rows[0].Get("Val"), nil
}
