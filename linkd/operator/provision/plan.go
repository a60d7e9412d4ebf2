package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/operator/access"
	"google.golang.org/protobuf/proto"
)

// Replica is the node's copy of the state.
type Replica interface {
	View() *fsm.State
	Changed() <-chan struct{}
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// ErrGoesOn says that a plan is accepted and not finished yet. Nothing can stop it.
var ErrGoesOn = errors.New("the change is accepted and still in progress: linkctl status reports it until it is complete")

// Setup changes what operators have set up, whole or not at all.
type Setup struct {
	Log     proposer.Log
	Replica Replica
	trying  sync.Mutex // fsm.TryPlan runs once at a time
}

// Apply makes a change, if nobody has set anything up since its view. It returns when all is done.
func (s *Setup) Apply(ctx context.Context, c *Change) error { return s.carry(ctx, c.v, c.steps()) }

// PutDevices stores devices, all of them or none, however many there are.
func (s *Setup) PutDevices(ctx context.Context, v *fsm.State, put *fsmpb.PutDevices) error {
	all := storing(put.Switch, put.Devices)
	if len(all) == 1 {
		_, err := s.Log.Propose(ctx, all[0][0])
		return err
	}
	var have []*fsmpb.DeviceSetup
	for d := range v.Devices(put.Switch) {
		if d.Provisioned && len(d.Aliases) > 0 {
			have = append(have, fsm.SetupOf(d))
		}
	}
	return s.carry(ctx, v, storing(put.Switch, append(givingUp(have, put.Devices), put.Devices...)))
}

// checkLevel rejects what an older node would store without understanding it. The proposer
// cannot see the commands within a plan.
func checkLevel(v *fsm.State, steps []step) error {
	for _, c := range slices.Concat(steps...) {
		if level := fsm.Needs(c); level > v.Level() {
			return fmt.Errorf("the change needs feature level %d, and the cluster is at %d: finish the upgrade first", level, v.Level())
		}
	}
	return nil
}

// carry puts a plan into the log and waits until it is carried out.
func (s *Setup) carry(ctx context.Context, v *fsm.State, steps []step) error {
	if len(steps) == 0 {
		return nil
	}
	all := make([]*fsm.Step, len(steps))
	for i, one := range steps {
		all[i] = &fsm.Step{N: uint32(i + 1)}
		for _, c := range one {
			data, err := proto.Marshal(c)
			if err != nil {
				return fmt.Errorf("write step %d of the change: %w", i+1, err)
			}
			all[i].Commands = append(all[i].Commands, data)
		}
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	s.trying.Lock()
	refused := fsm.TryPlan(v, all)
	s.trying.Unlock()
	if refused != nil {
		return fmt.Errorf("nothing was changed: %w", stored.Refusal(refused))
	}
	if err := checkLevel(v, steps); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	var plan uint64
	for _, one := range all {
		r, err := s.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DraftPlan{DraftPlan: &fsmpb.DraftPlan{Plan: plan, Steps: []*fsm.Step{one}}}})
		if err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		plan = r.ID
	}
	accept := &fsmpb.AcceptPlan{Plan: plan, Steps: uint32(len(all)), MadeFor: v.Counters().Provisioned, Action: access.ActionOf(ctx)}
	if _, err := s.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_AcceptPlan{AcceptPlan: accept}}); err != nil {
		if _, no := errors.AsType[*fsm.Refusal](err); no {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		return fmt.Errorf("outcome unknown; linkctl apply --dry-run shows whether anything was changed: %w", err)
	}
	if due, ok := ctx.Deadline(); ok { // who asks is to hear that it goes on
		soon, cancel := context.WithTimeout(ctx, time.Until(due)*3/4)
		defer cancel()
		ctx = soon
	}
	if _, err := s.Replica.WaitFor(ctx, func(v *fsm.State) bool { // this node may be behind
		p, ok := v.Plan()
		return v.Counters().Accepted >= plan && (!ok || p.Id != plan)
	}); err != nil {
		return ErrGoesOn
	}
	return nil
}

// again is the pause before a step that was refused is tried once more.
const again = 200 * time.Millisecond

// CarryOut has the steps of accepted plans applied, until ctx ends. The leader does it.
func CarryOut(ctx context.Context, log proposer.Log, r Replica, logger hclog.Logger) error {
	driven, said := make(claims), uint64(0)
	for {
		changed, v := r.Changed(), r.View()
		driven.look(v)
		if p, ok := v.Plan(); ok && p.Steps > 0 {
			err := driven.next(ctx, log, v, p, logger)
			if err == nil {
				continue
			}
			if said != p.Id && ctx.Err() == nil {
				said = p.Id
				logger.Info("configuration change is delayed", "reason", err)
			}
			changed = nil
		}
		select {
		case <-changed:
		case <-tryAgain(changed == nil):
		case <-ctx.Done():
			return nil
		}
	}
}

func tryAgain(soon bool) <-chan time.Time {
	if soon {
		return time.After(again)
	}
	return nil
}

// next has the next step of a plan applied, or says why it waits.
func (c claims) next(ctx context.Context, log proposer.Log, v *fsm.State, p *fsm.Plan, logger hclog.Logger) error {
	for s := range v.Steps() {
		if aboutLink(s) && c.fresh(v) {
			return errFresh
		}
		r, err := log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_TakeStep{TakeStep: &fsmpb.TakeStep{Plan: p.Id, Step: s.N}}})
		if err == nil && r.ID > 0 {
			logger.Warn("configuration change skipped some items: clients began to use their DNs or names while it was being applied", "step", s.N, "left_out", r.ID, "advice", "linkctl apply --dry-run shows the remaining changes")
		}
		return err
	}
	return nil
}

const (
	// settle is how long a switch's link has been driven before a plan changes links: standbys
	// hear the same by then, and nothing is lost however the link that is driven changes.
	settle = 10 * time.Second
	// A switch whose links come and go isn't waited for longer than this: the change may mend it.
	patience = 30 * time.Second
)

var errFresh = errors.New("a switch has just failed over: its standby links need a few seconds to catch up")

// claims are when each switch's link was last claimed, as far as was seen.
type claims map[string]*claim

type claim struct {
	epoch         uint64
	at            time.Time
	waited, since time.Time // for it to settle: lately, and since when
}

func (c claims) look(v *fsm.State) {
	for sw := range v.Switches() {
		if own := c[sw.Name]; own == nil {
			c[sw.Name] = &claim{epoch: sw.Epoch, at: time.Now()}
		} else if own.epoch != sw.Epoch {
			own.epoch, own.at = sw.Epoch, time.Now()
		}
	}
}

// fresh tells whether a link is driven for too short a time for links to change.
func (c claims) fresh(v *fsm.State) bool {
	for sw := range v.Switches() {
		own, now := c[sw.Name], time.Now()
		if own == nil || !sw.LinkUp || now.Sub(own.at) >= settle {
			continue
		}
		if now.Sub(own.waited) > settle {
			own.since = now
		}
		if own.waited = now; now.Sub(own.since) < patience {
			return true
		}
	}
	return false
}

// aboutLink tells whether a step changes a link.
func aboutLink(s *fsm.Step) bool {
	var c fsmpb.Command
	return len(s.Commands) == 1 && proto.Unmarshal(s.Commands[0], &c) == nil && (c.GetPutLink() != nil || c.GetDeleteLink() != nil)
}
