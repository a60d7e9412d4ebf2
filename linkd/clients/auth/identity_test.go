package auth

import (
	"net/netip"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/setting"
)

func TestIdentify(t *testing.T) {
	known := []*fsm.Client{
		{Name: "all", Addresses: []string{"10.0.0.0/8"}},
		{Name: "certified", Certificates: []string{"ts1", "ts2"}, Addresses: []string{"10.0.0.0/8"}},
		{Name: "desk", Applications: []string{"Desk"}},
		{Name: "east", Applications: []string{"TS-East"}, Addresses: []string{"192.0.2.0/30"}},
		{Name: "one", Addresses: []string{"10.1.0.0/16", "10.9.9.9"}},
		{Name: "west", Addresses: []string{"2001:db8::1"}},
	}
	at := netip.MustParseAddr
	for name, x := range map[string]struct {
		peer     Peer
		identity string
		stranger bool
	}{
		"by both":                    {Peer{Application: "TS-East", Address: at("192.0.2.3")}, "client:east", false},
		"from afar":                  {Peer{Application: "TS-East", Address: at("198.51.100.1")}, "application:TS-East", true},
		"another one":                {Peer{Listener: "l", Address: at("192.0.2.3")}, "address:l/192.0.2.3", true},
		"by what it says":            {Peer{Application: "Desk", Address: at("198.51.100.1")}, "client:desk", true},
		"whom it is, and what":       {Peer{Application: "Desk", Address: at("10.1.2.3")}, "client:one", false},
		"at a seat":                  {Peer{Application: "Desk", Address: at("10.1.2.3"), Seat: "7"}, "client:one#7", false},
		"by address 6":               {Peer{Address: at("2001:db8::1")}, "client:west", false},
		"application":                {Peer{Listener: "l", Application: "x", Address: at("198.51.100.1")}, "application:x", true},
		"nothing":                    {Peer{Listener: "l", Address: at("::ffff:198.51.100.1")}, "address:l/198.51.100.1", true},
		"by the longest prefix":      {Peer{Address: at("10.1.2.3")}, "client:one", false},
		"by the shorter one":         {Peer{Address: at("10.2.2.3")}, "client:all", false},
		"by certificate":             {Peer{Address: at("10.1.2.3"), Certificates: []string{"x", "ts2"}}, "client:certified", false},
		"by certificate, from afar":  {Peer{Listener: "l", Address: at("192.0.2.9"), Certificates: []string{"ts1"}}, "address:l/192.0.2.9", true},
		"another's certificate":      {Peer{Address: at("10.2.2.3"), Certificates: []string{"ts3"}}, "client:all", false},
		"certificate as application": {Peer{Listener: "l", Address: at("192.0.2.9"), Application: "ts1"}, "application:ts1", true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Identify(known, x.peer); got.Identity != x.identity || got.Stranger != x.stranger {
				t.Errorf("%s, a stranger: %v; want %s, %v", got.Identity, got.Stranger, x.identity, x.stranger)
			}
		})
	}
}

// What a file says of a client comes back from the state whole.
func TestKnownSurvivesTheState(t *testing.T) {
	var k Known
	fields := setting.Fields(reflect.ValueOf(&k).Elem())
	for _, f := range fields {
		if f.Value.Kind() == reflect.Slice {
			f.SetList([]string{f.Name, "x"})
		} else if f.Value.Kind() == reflect.Bool {
			f.Value.SetBool(true)
		} else if err := f.Set("east"); err != nil {
			t.Fatal(err)
		}
	}
	if len(fields) != 11 {
		t.Errorf("%d settings", len(fields))
	}
	if diff := cmp.Diff(k, KnownAs(k.Setup())); diff != "" {
		t.Error(diff)
	}
}
