package dialling

import "testing"

func TestPlainNumber(t *testing.T) {
	for in, want := range map[string]string{
		"tel:+1-555-0142;phone-context=x": "+15550142", "+44 (0)20 7946 0000": "+442079460000", "(555) 014.2": "5550142", "030/123": "030123",
		"TEL:*97%23": "*97#", "sales-1": "sales-1", "1001,PIN=1": "1001,PIN=1", "()": "()",
	} {
		if got := PlainNumber(in); got != want {
			t.Errorf("PlainNumber(%q) = %q, want %q", in, got, want)
		}
	}
}
