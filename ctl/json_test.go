package ctl

import (
	"bytes"
	"encoding/json"
	"io"
	"math"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestObjectsAreWrittenAsTheLibraryWritesMaps(t *testing.T) {
	compact := func(v any) string {
		var b bytes.Buffer
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		if err := e.Encode(v); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	for _, value := range []any{
		nil, true, "", "a <b> & c", `"`, `\`, "\n", "\x00\x7f", "ä\u2028", "\xff", uint32(7), uint64(math.MaxUint64), int64(-1), 1.5,
		[]byte(nil), []byte{}, []byte("x"), []any(nil), []any{}, []any{"a", uint32(1)}, []object(nil), []object{}, []string{"a"},
	} {
		got := compact(object{{"a", value}, {"b", []object{{{"c", value}}, nil}}})
		want := compact(map[string]any{"a": value, "b": []map[string]any{{"c": value}, {}}})
		if got != want {
			t.Errorf("%#v: got %s, want %s", value, got, want)
		}
	}
	if got, want := compact(object{{"a", when(0)}, {"b", when(1500)}}), `{"a":null,"b":"1970-01-01T00:00:01.500Z"}`+"\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func BenchmarkCallsAsJSON(b *testing.B) {
	v := &listing[*apipb.CallInfo]{name: "calls"}
	for i := range uint64(40_000) {
		v.rows = append(v.rows, &apipb.CallInfo{
			Id: i, Switch: "pbx", Calling: "+493010000001", Called: "104000", BeganMs: 1 << 40, ChangedMs: 1 << 40,
			Parties: []*apipb.PartyInfo{{Device: "100001", State: "connected", SinceMs: 1 << 40}, {Device: "+493010000001", State: "connected", SinceMs: 1 << 40}},
			Names:   []*apipb.CallName{{Link: "a", Call: "4711"}},
		})
	}
	for b.Loop() {
		if err := (&printer{w: io.Discard, json: true}).show(v); err != nil {
			b.Fatal(err)
		}
	}
}
