package backup

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func token(name string, hash byte, secret string, role fsmpb.Role) *fsm.Token {
	return &fsm.Token{Name: name, Hash: bytes.Repeat([]byte{hash}, 32), Secrets: []string{secret}, Role: role, Application: role == 0, EndsMs: 1 << 60}
}

func clusterOf(p *grouptest.PBX) Cluster {
	return Cluster{State: p.View(), NowMS: 1000, Secrets: func() []string { return []string{"own"} }}
}

func partOf(t *testing.T, r *fsmpb.Restore) *Part {
	data, _ := r.MarshalVT()
	part, err := ReadPart(data)
	if err != nil {
		t.Fatal(err)
	}
	return part
}

func restore(t *testing.T, p *grouptest.PBX, r *fsmpb.Restore) { restorePart(t, p, partOf(t, r)) }

func restorePart(t *testing.T, p *grouptest.PBX, part *Part) {
	commands, err := part.Commands(32 << 10)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range commands {
		p.Must(c)
	}
}

func TestOnlyValidTokensAreSavedAndNoOperatorIsLockedOut(t *testing.T) {
	const admin = fsmpb.Role_ADMIN
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	revoked, expired := token("tv", 3, "own", 0), token("old", 4, "own", 0)
	revoked.Revoked, expired.EndsMs = true, 1
	restore(t, p, &fsmpb.Restore{Tokens: []*fsm.Token{token("crm", 1, "own", 0), token("eva", 2, "own", admin), revoked, expired, token("rotated", 5, "other", 0)}})
	if saved := clusterOf(p).Tokens(); len(saved) != 2 {
		t.Errorf("saved %v, want crm and eva", saved)
	}
	beforeRenewal, afterRenewal := token("crm", 1, "own", 0), token("crm", 1, "own", 0)
	beforeRenewal.EndsMs, afterRenewal.EndsMs = 1, 1<<61
	renewable := token("lost", 6, "own", 0)
	renewable.EndsMs = 1
	for saved, want := range map[*fsm.Token]Action{
		token("crm", 1, "own", 0): Keep, token("crm", 9, "own", 0): Restore, token("crm", 9, "other", 0): Rebind, token("tv", 3, "own", 0): Skip,
		beforeRenewal: Keep, afterRenewal: Restore, renewable: Restore,
		token("eva", 9, "own", admin): Skip, token("max", 9, "other", admin): Skip, token("max", 9, "own", admin): Restore, expired: Skip,
	} {
		if got, _ := clusterOf(p).Judge(saved, "another"); got != want {
			t.Errorf("%v: %s, want %s", saved, got, want)
		}
	}
}

func TestOwnBackupRevivesNoDiscardedToken(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	present, replaced, newer := token("crm", 1, "own", 0), token("crm", 2, "own", 0), token("crm", 3, "own", 0)
	replaced.MadeMs, present.MadeMs, newer.MadeMs = 1, 2, 3
	restore(t, p, &fsmpb.Restore{Tokens: []*fsm.Token{present}})
	for saved, want := range map[*fsm.Token]Action{present: Keep, replaced: Skip, newer: Restore, token("removed", 4, "own", 0): Skip} {
		if got, _ := clusterOf(p).Judge(saved, p.View().ClusterID()); got != want {
			t.Errorf("%v: %s, want %s", saved, got, want)
		}
	}
}

func TestInterruptedRestoreOfSeveralPartsCanBeRepeated(t *testing.T) {
	from, into := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel), grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	all := &fsmpb.Restore{Switch: grouptest.Switch}
	for i := range uint64(600) {
		c := &fsmpb.CallRecord{Id: 1000 + i, Into: 1, ChangedMs: int64(i / 7), Data: &fsmpb.CallData{UserData: make([]byte, 4000)}}
		all.Calls = append(all.Calls, grouptest.SavedCalls(c)...)
	}
	restore(t, from, all)
	for attempt := 1; attempt <= 5; attempt++ {
		sent := 0
		for part := range clusterOf(from).Parts() {
			restorePart(t, into, part)
			sent++
			if sent == attempt {
				break
			}
		}
	}
	v := into.View()
	j, _ := v.Journal(grouptest.Switch)
	for i := range all.Calls {
		c, _ := v.EndedCall(grouptest.Switch, j.Ended.Floor+1+uint64(i))
		if got := fmt.Sprint(v.PublicCallID(c.GetId()), v.PublicCallID(c.GetInto())); got != fmt.Sprint(1000+i, 1) {
			t.Fatalf("record %d has the IDs %s", i, got)
		}
	}
	if n := clusterOf(into).CountCalls(); n != 600 {
		t.Errorf("%d records, want 600", n)
	}
	if _, err := partOf(t, all).Commands(2000); err == nil {
		t.Error("a record that exceeds a Raft log entry was accepted")
	}
}
