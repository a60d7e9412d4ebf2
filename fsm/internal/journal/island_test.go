package journal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// withIsland is a cluster in which only another node than the island's has a listener.
func withIsland(t *testing.T) *fsmtest.Stand {
	r := fsmtest.NewIslands(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Ok(fsmtest.Subscribe("n-east", &fsmpb.Subscription{Switch: "pbx"})[1])
	r.Monitored("1000")
	return r
}

// goAlone begins the island, whose node subscribes to another switch only.
func goAlone(r *fsmtest.Stand, behind bool) *fsmtest.Stand {
	i := r.CutOff("n-west", behind)
	i.Ok(fsmtest.Subscribe("n-west", &fsmpb.Subscription{Switch: "far"})[1])
	i.Claim("l1")
	i.Monitored("1000")
	i.Verify("1000")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "l1", Epoch: r.Link().Epoch}}})
	return i
}

// play reports steps of a caller's call to 1000, a second apart.
func play(r *fsmtest.Stand, caller string, steps ...fsmpb.EventType) {
	party := func(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }
	for _, step := range steps {
		r.Now += 1000
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: step, Via: "1000", Subject: &fsmpb.SwitchConn{Call: "s" + caller, Device: "1000"}, Linkage: "g" + caller,
			Device: party("1000"), Calling: party(caller), Called: party("1000"),
		}}})
	}
}

const rings, answers, ends = fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_CONNECTION_CLEARED

func wantEnded(t *testing.T, r *fsmtest.Stand, want string) {
	t.Helper()
	var got []string
	for x := range r.M.View().JournalAfter("pbx", 0) {
		if e := fsm.EventOf(x); e.Type == fsmpb.JournalEvent_ENDED {
			got = append(got, fmt.Sprintf("%s %v talk=%d missed=%d", e.Call.Calling, e.Call.Outcome, e.Call.TalkMs/1000, e.MissedFrom))
		}
	}
	if j, _ := r.M.View().Journal("pbx"); strings.Join(got, ", ") != want || j.Ended.Last != uint64(len(got)) {
		t.Errorf("%d records, and the ends %q; want %q", j.Ended.Last, got, want)
	}
}

func TestIslandHandsItsRecordsOver(t *testing.T) {
	r := withIsland(t)
	play(r, "51", rings, ends)
	play(r, "52", rings)
	i := goAlone(r, false)
	play(i, "52", answers, ends)
	play(i, "53", rings, ends)
	play(i, "54", rings, answers)
	r.Now = i.Now
	r.Heal(i)
	const first = "51 ABANDONED talk=0 missed=0, 52 ANSWERED talk=1 missed=3, 53 ABANDONED talk=0 missed=1"
	wantEnded(t, r, first)

	play(i, "54", ends) // the island did not learn that the cluster had its calls
	r.Now = i.Now
	r.Heal(i)
	wantEnded(t, r, first+", 54 ANSWERED talk=1 missed=0")
}

func TestHealingPublishesTheAgentsThatTheIslandChanged(t *testing.T) {
	r := withIsland(t)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "1000", AgentId: "ada"}}})
	play(r, "52", rings, answers)
	i := goAlone(r, false)
	play(i, "52", ends)
	r.Now = i.Now
	r.Heal(i)
	var got []string
	for x := range r.M.View().JournalAfter("pbx", 0) {
		if a := fsm.EventOf(x).Agent; a != nil {
			got = append(got, a.State.String())
		}
	}
	if want := "AGENT_READY AGENT_BUSY AGENT_READY"; strings.Join(got, " ") != want {
		t.Errorf("the agent's events are %q, want %q", got, want)
	}
}

func TestRecordEndsIntoTheOneOfARestartedIsland(t *testing.T) {
	r := withIsland(t)
	play(r, "52", rings)
	i := goAlone(r, true)
	play(i, "52", rings, answers, ends)
	r.Now = i.Now
	r.Heal(i)
	wantEnded(t, r, "52 TRANSFERRED talk=0 missed=0, 52 ANSWERED talk=1 missed=1")
	if c, _ := r.M.View().EndedCall("pbx", 1); c.GetInto() <= c.GetId() {
		t.Errorf("the first record is %v", c)
	}
}

func TestIslandsNotesReplaceTheClusters(t *testing.T) {
	r := withIsland(t)
	note := func(r *fsmtest.Stand, key, value string) {
		r.Fact(&fsmpb.Fact{Notes: []*fsmpb.Note{{Key: key, Value: []byte(value)}}})
	}
	note(r, "ended", "1")
	note(r, "changed", "1")
	i := goAlone(r, false)
	note(i, "ended", "")
	note(i, "changed", "2")
	note(i, "new", "3")
	r.Heal(i)
	var got []string
	for n := range fsmtest.Data(r.M).Notes.Values() {
		got = append(got, n.Key+"="+string(n.Value))
	}
	if fmt.Sprint(got) != "[changed=2 new=3]" {
		t.Errorf("notes %v", got)
	}
}

func TestRecordWaitsForALongIsland(t *testing.T) {
	r := withIsland(t)
	play(r, "52", rings)
	i := goAlone(r, false)
	r.Reaches([]string{"n-west"}, nil)
	play(i, "52", answers, ends)
	r.Wait(links.DefaultLinger)
	r.Wait(5 * state.Hour)
	r.Heal(i)
	wantEnded(t, r, "52 ANSWERED talk=1 missed=3")
}
