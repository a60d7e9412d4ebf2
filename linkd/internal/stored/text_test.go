package stored_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/links"
)

func TestTextRewordsOnlyStoredTexts(t *testing.T) {
	for in, want := range map[string]string{
		links.HandingOver:       "planned switchover: the link is read until the next leader claims it",
		links.MonitorsLost:      "the link misses events that a hot standby receives",
		"taken up by session 7": "replaced by session 7",
		"device 2001 could not be compared with the switch": "device 2001 could not be resynced",
		"connection refused": "connection refused",
		"":                   "",
	} {
		if got := stored.Text(in); got != want {
			t.Errorf("Text(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestRefusalRewordsACopy(t *testing.T) {
	if got := stored.Refusal(nil); got != nil {
		t.Errorf("no refusal became %v", got)
	}
	refusal := fsm.Refusal{Category: "operation", Value: "objectNotKnown", Text: `drain node "n9": it is no member`}
	want := fsm.Refusal{Category: "operation", Value: "objectNotKnown", Text: `drain node "n9": it is not a member`}
	if got := stored.Refusal(&refusal); *got != want || refusal == want {
		t.Errorf("got %v from %v, want %v from an unchanged original", got, &refusal, &want)
	}
}
