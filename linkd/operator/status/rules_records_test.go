package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func recordingPBX(t *testing.T, settings *fsmpb.Settings) *grouptest.PBX {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch}}}}})
	p.Watch("1001")
	return p
}

func missCalls(p *grouptest.PBX, n int) {
	for range n {
		at := &fsmpb.SwitchConn{Call: fmt.Sprint(p.Ordinal), Device: "1001"}
		for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED} {
			time.Sleep(time.Second)
			p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: typ, Via: "1001", Subject: at}}})
		}
	}
}

func TestStatusWarnsBeforeRecordsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, &fsmpb.Settings{CallRecords: 10})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "db", Tokens: []string{"db"}, May: []string{"archive"}}}}})
		for _, step := range []struct {
			calls    int
			archived uint64
			later    time.Duration
			want     []string
		}{
			{5, 0, 0, nil},
			{0, 0, time.Hour, []string{"unread for over"}},
			{6, 0, 0, []string{"half full"}},
			{10, 0, 0, []string{"limits.call_records is 10", "have expired"}},
			{0, 21, 25 * time.Hour, nil},
		} {
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: "db", Switch: grouptest.Switch, Backlog: 20, Calls: step.archived}}})
			missCalls(p, step.calls)
			s := &snapshot{state: p.View(), nowMS: p.View().TimeMS() + step.later.Milliseconds()}
			found := slices.Concat(shortRecords(s), laggingArchives(s), missingArchives(s))
			if !slices.EqualFunc(found, step.want, func(f *apipb.Finding, want string) bool { return strings.Contains(f.Text, want) }) {
				t.Errorf("%+v: findings %v", step, found)
			}
		}
	})
}

func TestStatusNamesWhatNoArchiveReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, &fsmpb.Settings{CallRecords: 10})
		want := func(findings ...string) {
			t.Helper()
			found := missingArchives(&snapshot{state: p.View(), nowMS: p.View().TimeMS()})
			if !slices.EqualFunc(found, findings, func(f *apipb.Finding, want string) bool { return strings.HasPrefix(f.Health+": "+f.Text, want) }) {
				t.Errorf("findings %v, want %q", found, findings)
			}
			if slices.ContainsFunc(found, func(f *apipb.Finding) bool { return f.Health != finding.OK && !f.Client }) {
				t.Errorf("findings %v change the cluster's health", found)
			}
		}
		putClient := func(name string, switches ...string) {
			c := &fsm.Client{Name: name, Tokens: []string{name}, May: []string{"archive"}, Switches: switches}
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}})
		}
		acknowledge := func(client, sw string) {
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: client, Switch: sw, Backlog: 20}}})
		}
		want()
		putClient("db")
		want("ok: the archive of client db has never stored records of switch pbx")
		missCalls(p, 11)
		want("degraded: the archive of client db has never stored records of switch pbx: unread call records have expired")
		acknowledge("db", grouptest.Switch)
		want()

		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "west", Protocol: "csta"}}}})
		want()
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "west"}}}}})
		want("ok: no archive reads switch west, although client db may")
		putClient("db", grouptest.Switch)
		want("ok: no archive reads switch west")
		putClient("second")
		want("degraded: the archive of client second has never stored records of switch pbx", "ok: the archive of client second")
		acknowledge("second", "west")
		want()
	})
}

func TestBackdatedCallWaitsFromWhenItWasStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		missCalls(p, 2)
		c, _ := p.View().EndedCall(grouptest.Switch, 2)
		want := c.ChangedMs
		c.ChangedMs -= archiveDelay.Milliseconds()
		if got := storedMS(p.View(), c, 0); got != want {
			t.Errorf("stored at %d, want %d", got, want)
		}
	})
}
