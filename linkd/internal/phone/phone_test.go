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
		{"0049301234567", "90301234567", true},
		{"+49 (0)30 1234567", "tel:+49301234567", true},
		{"+12125550100", "812125550100", true},
		{"1001", "1001", true},
		{"sip:ada@example.com", "sip:ada@example.com", true},

		{"+12125550100", "+13125550100", false},
		{"+12125550100", "+442125550100", false},
		{"+12125550100", "93125550100", false},
		{"2125550100", "3125550100", false},
		{"+33301234567", "0049301234567", false},
		{"+33301234567", "901149301234567", false},
		{"+33301234567", "49301234567", false},
		{"0033301234567", "0049301234567", false},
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

func TestOnlyANumberOrAnAddressIdentifiesACaller(t *testing.T) {
	for caller, want := range map[string]bool{
		"+49301234567": true, "(030) 123-4567": true, "1001": true, "tel:+4930123;ext=1": true, "sip:ada@example.com": true,
		"": false, "anonymous": false, "Restricted": false, "trunk1": false, "PJSIP/carrier": false, "0000000000": false,
		"sip:anonymous@anonymous.invalid": false, "Unavailable@10.0.0.1": false,
	} {
		if Identifies(caller) != want {
			t.Errorf("Identifies(%q) is not %v", caller, want)
		}
	}
}
