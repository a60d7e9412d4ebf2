package config

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

func TestCertificateMustNameTheAdvertisedHost(t *testing.T) {
	cert, key := fixture.Certificate(t, "*.cti.example", "192.0.2.1", "2001:db8::1")
	for _, tc := range []struct {
		listen, node string
		matches      bool
	}{
		{":8480", "192.0.2.1", true},
		{":8480", "192.0.2.2", false},
		{"[::]:8480", "2001:db8::1", true},
		{"0.0.0.0:8480", "n2.cti.example", true},
		{":8480", "cti.example", false},
		{"192.0.2.1:8480", "192.0.2.2", true},
		{"192.0.2.2:8480", "192.0.2.1", false},
	} {
		got := Certificate{Cert: cert, Key: key, Host: AdvertisedHost(tc.listen, tc.node)}.Mismatch()
		if (got == "") != tc.matches {
			t.Errorf("%s on %s: mismatch %q, want a match: %t", tc.listen, tc.node, got, tc.matches)
		}
	}
}
