package xsitest

import (
	"maps"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestApplyDeletesEmptyNotes(t *testing.T) {
	s := NewState()
	s.Apply([]*fsmpb.Fact{{Notes: []*fsmpb.Note{{Key: "a", Value: []byte("1")}, {Key: "b", Value: []byte("2")}, {Key: "a"}}}})
	if want := map[string]string{"b": "2"}; !maps.Equal(s.StoredValues(), want) {
		t.Errorf("the notes are %v, want %v", s.StoredValues(), want)
	}
}
