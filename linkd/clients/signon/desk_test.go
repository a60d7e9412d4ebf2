package signon

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// journal is a log that notes what it takes.
type journal struct {
	entries []*fsmpb.SignOns
	away    atomic.Bool
	old     atomic.Bool // a node runs an older release
}

func (j *journal) Propose(_ context.Context, c *fsmpb.Command) (fsm.Result, error) {
	if j.away.Load() {
		return fsm.Result{}, errors.New("no leader")
	}
	if j.old.Load() {
		return fsm.Result{Err: &fsm.Refusal{Text: "install the newer release"}}, nil
	}
	j.entries = append(j.entries, c.GetSignOns())
	return fsm.Result{}, nil
}

func phone(dn, contact string) Who {
	return Who{Switch: "pbx", DN: dn, By: contact, From: fsmpb.ServiceFrom_FROM_REGISTER}
}

func TestManyGoTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := new(journal)
		d := New(j, "east", hclog.NewNullLogger())
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go d.Run(ctx)
		for i := range atOnce + 1 {
			d.On(phone(fmt.Sprint(1000+i), "a"), time.Minute)
		}
		d.On(phone("1000", "a"), time.Hour) // the last word counts
		d.Off(phone("1001", "a"))
		synctest.Sleep(2 * gather)
		if len(j.entries) != 2 || len(j.entries[0].Items) != atOnce || len(j.entries[1].Items) != 1 {
			t.Fatalf("%d entries", len(j.entries))
		}
		one := j.entries[0].Items
		if one[0].Site != "east" || one[0].LifeMs != (time.Hour-gather).Milliseconds() || one[1].LifeMs != 0 || one[2].LifeMs == 0 {
			t.Errorf("the log says %v", one[:3])
		}
	})
}

func TestNothingIsForgottenWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := new(journal)
		j.away.Store(true)
		d := New(j, "east", hclog.NewNullLogger())
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go d.Run(ctx)
		d.On(phone("1000", "a"), time.Minute)
		d.On(phone("1001", "a"), time.Minute)
		heard := 0
		d.Heard(phone("1002", "a"), 0, func() { heard++ })
		synctest.Sleep(2*retry + retry/2)
		d.Off(phone("1001", "a"))
		j.old.Store(true)
		j.away.Store(false)
		synctest.Sleep(2 * retry)
		if heard != 0 {
			t.Error("heard before the log had it")
		}
		j.old.Store(false)
		synctest.Sleep(2 * retry)
		life := make(map[string]int64)
		for _, e := range j.entries {
			for _, i := range e.Items {
				life[i.Device] = i.LifeMs
			}
		}
		if len(life) != 3 || life["1000"] == 0 || life["1000"] > 56_000 || life["1001"]+life["1002"] != 0 || heard != 1 {
			t.Errorf("the log says %v, and %d heard", life, heard)
		}
	})
}
