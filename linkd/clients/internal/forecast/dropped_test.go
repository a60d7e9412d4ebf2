package forecast

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/csta"
)

func TestDropped(t *testing.T) {
	const (
		call    = "<callingDevice>1000</callingDevice><calledDirectoryNumber>1001</calledDirectoryNumber>"
		monitor = "<monitorObject><deviceObject>1000</deviceObject></monitorObject>"
		vendors = `<extensions><privateData><private><flag xmlns="urn:vendor"/></private></privateData></extensions>`
		own     = `<extensions><privateData><private><variable xmlns="urn:holdline" name="A">1</variable></private></privateData></extensions>`
		octets  = `<extensions><privateData><string>0102</string></privateData></extensions>`
		subject = "<subjectOfCall>invoice</subjectOfCall>"
	)
	for name, test := range map[string]struct {
		service, parameters string
		path                Path
		want                string
	}{
		"relayed":                   {"MakeCall", call + subject + vendors, Path{Relayed: true}, ""},
		"rebuilt":                   {"MakeCall", call + subject + vendors, Path{}, "subjectOfCall"},
		"no value":                  {"MakeCall", call + "<subjectOfCall/><extensions/>", Path{Emulated: true}, ""},
		"a vendor's data, emulated": {"MakeCall", call + vendors, Path{Emulated: true}, "privateData"},
		"own data, emulated":        {"MakeCall", call + own, Path{Emulated: true}, ""},
		"a code, emulated":          {"MakeCall", call + "<authCode>31</authCode>", Path{Emulated: true}, "authCode"},
		"elements to BER":           {"MakeCall", call + vendors, Path{Relayed: true, ToBER: true}, "privateData"},
		"bytes to BER":              {"MakeCall", call + octets, Path{Relayed: true, ToBER: true}, ""},
		"served by the cluster":     {"MonitorStart", monitor + octets, Path{}, "privateData"},
	} {
		body := []byte("<" + test.service + ` xmlns="http://www.ecma-international.org/standards/ecma-323/csta/ed4">` + test.parameters + "</" + test.service + ">")
		m, _, err := csta.Decode(body)
		if err != nil {
			t.Fatal(name, err)
		}
		if got := strings.Join(Dropped(body, m, test.path), " "); got != test.want {
			t.Errorf("%s: dropped %q, want %q", name, got, test.want)
		}
	}
}
