package profile

import "testing"

func TestRecognise(t *testing.T) {
	for _, test := range []struct {
		Observed
		want Name
	}{
		{Observed{Encoding: "xml", Port: "1040", Texts: []string{"1000", "17"}}, ""},
		{Observed{Encoding: "xml", Port: "8882", Texts: []string{"1000:CM1::0"}}, "avaya-aes"},
		{Observed{Encoding: "xml", Texts: []string{`<l xmlns="http://www.eltex.org/csta"/>`}}, "eltex-ecss"},
		{Observed{Encoding: "xml", Texts: []string{"FF000200000000001A2B3C4D5E6F0000"}}, "openscape-voice"},
		{Observed{Encoding: "xml", Port: "8883"}, "mitel-mx-one"},
		{Observed{Encoding: "xml", Port: "8800"}, ""},
		{Observed{Encoding: "ber", Framing: "length", Port: "8800"}, "openscape-business"},
		{Observed{Encoding: "ber", Framing: "length", Port: "1"}, "panasonic-kx"},
		{Observed{Encoding: "ber", Framing: "length", Configured: "openscape-business"}, "openscape-business"},
		{Observed{Encoding: "ber", Framing: "hipath", Configured: "panasonic-kx"}, "hipath-3000"},
		{Observed{Encoding: "ber", Framing: "hipath", Port: "8800"}, "openscape-business"},
		{Observed{Encoding: "ber", Framing: "none"}, ""},
		{Observed{Port: "7001"}, "hipath-3000"},
		{Observed{Port: "1"}, ""},
	} {
		if got, _ := Recognise(test.Observed); got != test.want {
			t.Errorf("%+v: got %q, want %q", test.Observed, got, test.want)
		}
	}
}
