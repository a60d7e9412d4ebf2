package appserver

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
)

// endOutage does what the first leader does after a power cut, or after a restore of all disks.
func (r *rig) endOutage() {
	to := r.View().TimeMS() + time.Minute.Milliseconds()
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: to}}})
}

func (r *rig) decode(result any, request string, headers ...string) {
	r.t.Helper()
	status, body, _ := strings.Cut(r.do(request, headers...), " ")
	if err := json.Unmarshal([]byte(body), result); err != nil || status != "200" {
		r.t.Fatalf("%s: status %s, %v: %s", request, status, err, body)
	}
}

type callList struct {
	Calls        []appevent.Call
	Cursor       string
	CursorTooOld bool `json:"cursor_too_old"`
}

// ahead returns the cursor of a reader that has n more entries, which a restore has lost.
func ahead(cursor string, n uint64) string {
	c, _ := appevent.ParseCursor(cursor)
	c.Number += n
	return c.String()
}

func (rd *reader) ids() (all []string) {
	rd.brief()
	rd.mu.Lock()
	defer rd.mu.Unlock()
	for _, e := range rd.events {
		all = append(all, e.ID)
	}
	return all
}

func TestStreamsContinueAfterAPowerCutWithTheSameEventIDs(t *testing.T) {
	inBubble(t, func(r *rig) {
		var start callList
		r.decode(&start, "GET /v1/calls")
		open := r.stream("?after=" + start.Cursor)
		for _, name := range []string{"a", "b", "c"} {
			r.call(name, "1001")
			r.endOutage()
		}
		late := r.stream("?after=" + start.Cursor)
		if strings.Contains(open.brief(), "reset") || strings.Count(open.brief(), "ended") != 3 {
			t.Errorf("the open stream has %q, want three calls and no reset", open.brief())
		}
		if !slices.Equal(late.ids(), open.ids()) {
			t.Errorf("a later reader has the IDs %q, want %q", late.ids(), open.ids())
		}
	})
}

func TestReaderWithEventsThatARestoreHasLostGetsAResetAfterTheResync(t *testing.T) {
	for name, cursor := range map[string]func(string) string{
		"an event":                  func(c string) string { return ahead(c, 1) },
		"a long history":            func(c string) string { return ahead(c, 1000) },
		"the start before an event": func(c string) string { return c + "s" },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(r *rig) {
				var image callList
				r.decode(&image, "GET /v1/calls")
				early := r.stream("?after=" + cursor(image.Cursor))
				r.endOutage()
				r.call("a", "1001")
				r.gap()
				r.wantEvents(r.stream("?after="+cursor(image.Cursor)), "reset:unknown_cursor")
				if got := early.brief(); !strings.HasPrefix(got, "reset:unknown_cursor") {
					t.Errorf("a stream that was opened before the first commit has %q, want a reset", got)
				}
			})
		})
	}
}

func TestResetAfterARestoreRevivesNoEndedCall(t *testing.T) {
	inBubble(t, func(r *rig) {
		var image callList
		r.event(fsmpb.EventType_DELIVERED, "ended in the lost history", "1003")
		r.decode(&image, "GET /v1/calls")
		r.endOutage()
		reader := r.stream("?after=" + ahead(image.Cursor, 10))
		r.wantEvents(reader, "")
		r.gap()
		r.wantEvents(reader, "reset:unknown_cursor")
		if calls := reader.events[0].State.Calls; len(image.Calls) != 1 || len(calls) != 0 {
			t.Errorf("the image has %d calls and the reset has %+v, want one and none", len(image.Calls), calls)
		}
	})
}

func TestResetAfterARestoreDoesNotWaitLongForASwitch(t *testing.T) {
	inBubble(t, func(r *rig) {
		var image callList
		r.decode(&image, "GET /v1/calls")
		r.endOutage()
		r.Lose()
		reader := r.stream("?after=" + ahead(image.Cursor, 10))
		pass(resyncWait)
		r.wantEvents(reader, "reset:unknown_cursor")
	})
}

func TestIDsAndSequencesJumpAfterAnOutage(t *testing.T) {
	inBubble(t, func(r *rig) {
		var before, after callList
		r.event(fsmpb.EventType_DELIVERED, "live", "1001")
		r.decode(&before, "GET /v1/calls")
		r.endOutage()
		r.event(fsmpb.EventType_ESTABLISHED, "live", "1001")
		r.event(fsmpb.EventType_DELIVERED, "new", "1002")
		r.decode(&after, "GET /v1/calls")
		if live := after.Calls[0]; live.ID != before.Calls[0].ID || live.Sequence < 1_000_000 {
			t.Errorf("the live call is %+v, want the ID %s and a sequence that has jumped", live, before.Calls[0].ID)
		}
		// The lost history can have given a minute's numbers to CSTA clients, and their IDs to applications.
		if _, ok := r.View().Call(60_002); !ok || len(after.Calls[1].ID) < 15 {
			t.Errorf("the new call has the ID %s, and the number 60002: %v", after.Calls[1].ID, ok)
		}
	})
}

func TestEndedCallsContinueAfterAnOutage(t *testing.T) {
	inBubble(t, func(r *rig) {
		var image, next, lost callList
		r.call("a", "1001")
		r.decode(&image, "GET /v1/ended-calls")
		r.endOutage()
		r.call("b", "1001")
		r.decode(&next, "GET /v1/ended-calls?after="+image.Cursor)
		if len(next.Calls) != 1 || next.CursorTooOld {
			t.Errorf("after a power cut, the page is %+v, want only the new call", next)
		}
		r.decode(&lost, "GET /v1/ended-calls?after="+ahead(image.Cursor, 1))
		if len(lost.Calls) != 2 || !lost.CursorTooOld {
			t.Errorf("after a restore, the page is %+v, want both calls and cursor_too_old", lost)
		}
	})
}

func TestArchiveRereadsAfterAnOutageOnlyIfItIsAhead(t *testing.T) {
	inBubble(t, func(r *rig) {
		archive := r.client(&fsm.Client{Name: "db", May: []string{"archive"}})
		var image, next, lost report.ArchivePage
		r.call("a", "1001")
		r.decode(&image, "GET /v1/archive/records", archive)
		r.endOutage()
		r.call("b", "1001")
		r.decode(&next, "GET /v1/archive/records?after="+image.Cursor, archive)
		oneMoreCall := strings.Replace(image.Cursor, "-1-", "-2-", 1)
		r.decode(&lost, "GET /v1/archive/records?after="+oneMoreCall, archive)
		if len(next.Calls) != 1 || len(next.Gaps) != 0 || len(lost.Calls) != 2 {
			t.Errorf("the page after a power cut is %+v, want one call; after a restore it is %+v, want both", next, lost)
		}
	})
}
