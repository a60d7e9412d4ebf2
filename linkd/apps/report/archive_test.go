package report

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestMergedGapDoesNotReplaceAnArchivedOne(t *testing.T) {
	r := ArchiveReader{calls: place{timeMS: 800}, settledMS: 800, journal: &fsmpb.Journal{Outages: []*fsmpb.Outage{
		{FromMs: 100, ToMs: 500},
		{FromMs: 600, ToMs: 700, Cause: "server_lost"},
		{FromMs: 900, ToMs: 950},
	}}}
	want := []Gap{{"", Outage, Period{600, 700}}, {"", Outage, Period{900, 950}}}
	if got := r.callGaps(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
