package phone

import "testing"

func TestSameIgnoresOnlyPrefixesAndPunctuation(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"+49301234567", "0301234567", true},
		{"+49301234567", "00301234567", true},
		{"+49301234567", "90301234567", true},
		{"+49301234567", "90049301234567", true},
		{"+49 30 123-4567", "49301234567", true},
		{"49301234567", "90301234567", true},
		{"+12125550100", "92125550100", true},
		{"12125550100", "92125550100", true},
		{"+12125550100", "9011 1 212 555 0100", true},
		{"5550100", "95550100", true},
		{"1001", "1001", true},
		{"sip:ada@example.com", "sip:ada@example.com", true},

		{"+12125550100", "+13125550100", false},
		{"+12125550100", "+442125550100", false},
		{"+12125550100", "93125550100", false},
		{"2125550100", "3125550100", false},
		{"92125550100", "93125550100", false},
		{"+49301234567", "0401234567", false},
		{"1001", "91001", false},
		{"1001", "+12125551001", false},
		{"+1", "1", false},
		{"", "", false},
	} {
		if Same(c.a, c.b) != c.same || Same(c.b, c.a) != c.same {
			t.Errorf("Same(%q, %q) is not %v", c.a, c.b, c.same)
		}
		if c.same && Key(c.a) != Key(c.b) {
			t.Errorf("%q and %q have different keys", c.a, c.b)
		}
	}
}
