package canonical_test

import (
	"bytes"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/canonical"
	"google.golang.org/protobuf/proto"
)

var schema = canonical.For(new(fsmpb.CallRecord))

func encode(t *testing.T, c *fsmpb.CallRecord) []byte {
	t.Helper()
	encoded, err := proto.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestOnlyACanonicalEncodingMatches(t *testing.T) {
	for name, c := range map[string]struct {
		encoded string
		want    bool
	}{
		"empty":          {"", true},
		"in order":       {"\x08\x07\x12\x03pbx", true},
		"out of order":   {"\x12\x03pbx\x08\x07", false},
		"repeated":       {"\x08\x07\x08\x07", false},
		"a zero value":   {"\x08\x00", false},
		"padded varint":  {"\x08\x87\x00", false},
		"truncated":      {"\x12\x03pb", false},
		"not UTF-8":      {"\x12\x01\xff", false},
		"wrong type":     {"\x0a\x01a", false},
		"unknown number": {"\xf8\x7f\x01", false},
	} {
		if got := schema.Matches([]byte(c.encoded)); got != c.want {
			t.Errorf("%s: Matches is %t, want %t", name, got, c.want)
		}
	}
}

func TestEditorReplacesAddsAndRemovesFields(t *testing.T) {
	const id, sw, into = 1, 2, 18
	e := schema.Edit(nil, encode(t, &fsmpb.CallRecord{Id: 7, Calling: "100", Into: 9, Ended: true}))
	e.PutVarint(id, e.Take(id)+300)
	e.Take(sw)
	e.PutString(sw, "pbx")
	e.Take(into)
	want := encode(t, &fsmpb.CallRecord{Id: 307, Switch: "pbx", Calling: "100", Ended: true})
	if got := e.Finish(); !bytes.Equal(got, want) {
		t.Errorf("the edited record is %q, want %q", got, want)
	}
}
