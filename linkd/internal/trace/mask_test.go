package trace

import "testing"

func TestMask(t *testing.T) {
	hides := Mask{Own: func(id string) string { return map[string]string{"1042": "1042", "1042@pbx.example": "1042"}[id] }}
	shows := hides
	shows.Numbers = true
	for f, want := range map[Field][2]string{
		{Kind: Device, Value: "1042"}:                 {"1042", "1042"},
		{Kind: Device, Value: "1042@pbx.example"}:     {"1042", "1042"},
		{Kind: Device, Value: "+49 (30) 123-4589"}:    {"•••89", "+49 (30) 123-4589"},
		{Kind: Device, Value: "sip:4930123@10.0.0.1"}: {"•••23", "sip:4930123@10.0.0.1"},
		{Kind: Device, Value: "1043"}:                 {"•••", "1043"}, // its end is most of it
		{Kind: Device, Value: "alice@example.com"}:    {"•••", "alice@example.com"},
		{Kind: Device}:                                    {"", ""},
		{Kind: Digits, Value: "47#1"}:                     {"(4 digits)", "47#1"},
		{Kind: Text, Value: "Müller"}:                     {"(6 characters)", "Müller"},
		{Kind: Data, Value: "4B756E6465"}:                 {"(5 bytes)", "Kunde"},
		{Kind: Data, Value: "00ff"}:                       {"(2 bytes)", "00ff"},
		{Kind: Data, Value: "no hex"}:                     {"(6 bytes)", "no hex"},
		{Kind: Secret, Value: "geheim"}:                   {"(secret)", "(secret)"},
		{Kind: Plain, Value: "newCall"}:                   {"newCall", "newCall"},
		{Kind: Call, Value: "0x1F"}:                       {"0x1F", "0x1F"},
		{Kind: Kind(99), Value: "of a release to come 7"}: {"(22 characters)", "of a release to come 7"},
	} {
		if got := [2]string{hides.Show(f), shows.Show(f)}; got != want {
			t.Errorf("%+v: %q, want %q", f, got, want)
		}
	}
}

// What an element holds that nobody knows is what it stands in, if that hides it.
func TestElements(t *testing.T) {
	es := Elements{"number": {Kind: Device, Label: "calling"}, "cause": {Kind: Plain}, "data": {Kind: Data}, "call": {Kind: Call}}
	m := es.Read([]byte(`<?xml version="1.0"?><x:Event xmlns:x="u" y:type="x:Ringing"><number><their>+4930123</their><unknown/></number>
		<cause>busy<why>+4930124</why></cause><data><a>41</a><b>42</b></data><flag>true</flag><name>A&amp;B<![CDATA[<C>]]></name></x:Event>`))
	want := []Field{
		{"type", "", Plain, "Ringing"}, {"number.their", "calling", Device, "+4930123"}, {"number", "calling", Plain, "unknown"},
		{"cause.why", "", Text, "+4930124"}, {"cause", "", Plain, "busy"}, {"data", "", Data, "4142"}, {"flag", "", Plain, "true"}, {"name", "", Text, "A&B<C>"},
	}
	if m.Name != "Event" || len(m.Fields) != len(want) {
		t.Fatalf("read %+v", m)
	}
	for i, f := range m.Fields {
		if f != want[i] {
			t.Errorf("field %d is %+v, want %+v", i, f, want[i])
		}
	}
	for _, bad := range []string{"", "x", "<a>", "<a><b></a>"} {
		if m := es.Read([]byte(bad)); m.Name != "unreadable" || m.Fields != nil {
			t.Errorf("%q: %+v", bad, m)
		}
	}
}

func TestLine(t *testing.T) {
	mask := Mask{Own: func(string) string { return "" }}
	m := Message{Name: "Transfered", Fields: []Field{
		{"ref", "", Monitor, "17"}, {"a", "", Call, "1"}, {"a", "", Device, "+4930123"}, {"b", "", Call, "2"}, {"b", "to", Device, "+4930124"},
		{"b", "to", Device, "+4930125"}, {"s", "state", Plain, "null"}, {"s", "state", Plain, "null"}, {"n", "", Plain, "x"}, {"c", "", Call, "1"},
	}}
	l := m.Line(mask)
	if l.Call != "1" || l.Device != "•••23" || l.Text != "to •••24, state null, with call 2" {
		t.Errorf("%+v", l)
	}
	copied := Message{Name: m.Name, Fields: append([]Field(nil), m.Fields...)}
	copied.Fields[0].Value, copied.Fields[1].Value = "18", "7" // as another connection calls them
	if copied.Line(mask).Like != l.Like {
		t.Error("a copy isn't like it")
	}
	copied.Fields[6].Value = "hold"
	if copied.Line(mask).Like == l.Like {
		t.Error("another message is like it")
	}
}
