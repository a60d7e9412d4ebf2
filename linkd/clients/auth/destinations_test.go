package auth

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestDestinationsCoverOnlyPlainNumbers(t *testing.T) {
	c := Client{Name: "crm", Setup: &fsm.Client{Destinations: []string{"1000-1999", "+4930*", "*97"}}}
	for destination, allowed := range map[string]bool{
		"1500": true, "+4930123": true, "*97": true, "": true,
		"2000": false, "15000": false, "+49900123": false, "+4930@elsewhere": false, "+4930,0900": false, "tel:+4930123": false,
		"1000-1999": false, "+4930*": false,
	} {
		if refusal := c.MayCall(fsm.New().View(), "pbx", destination); (refusal == nil) != allowed {
			t.Errorf("%q: %v", destination, refusal)
		}
	}
}

func TestDestinationsApplyToADeviceThatIsNoDN(t *testing.T) {
	c := Client{Name: "crm", Setup: &fsm.Client{Dns: []string{"0*", "1500", "2000-2999"}, Destinations: []string{"1000-1999"}}}
	for _, service := range []fsmpb.Service{fsmpb.Service_MAKE_CALL, fsmpb.Service_SET_AGENT_STATE} {
		for device, allowed := range map[string]bool{"1001": true, "2001": true, "00900123": false, "2000-2999": false} {
			if refusal := c.MayDial(fsm.New().View(), "pbx", &fsmpb.Request{Service: service, Device: device}); (refusal == nil) != allowed {
				t.Errorf("%v at %s: %v", service, device, refusal)
			}
		}
	}
}

func TestFormattedNumberIsCheckedAsItIsDialled(t *testing.T) {
	s := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	for _, protocol := range []string{"csta", "broadworks"} {
		s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: protocol, Protocol: protocol}}}})
	}
	devices := []*fsmpb.DeviceSetup{{Id: "10.1", Aliases: []string{"1-01"}}}
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "broadworks", Devices: devices}}})
	free, limited := Client{}, Client{Setup: &fsm.Client{Destinations: []string{"+1900*", "+440*", "555-0123"}}}
	for _, x := range []struct {
		client               Client
		sw, written, dialled string
		isAllowed            bool
	}{
		{free, "broadworks", "+1 (900) 555-0123", "+19005550123", true},
		{free, "broadworks", "tel:+1900;ext=12", "tel:+1900;ext=12", true},
		{limited, "broadworks", "tel:+1900;ext=12", "+1900", true},
		{free, "broadworks", "10.1", "10.1", true},
		{free, "broadworks", "1-01", "1-01", true},
		{free, "csta", "+1 (900) 555-0123", "+1 (900) 555-0123", true},
		{limited, "csta", "+1 (900) 555-0123", "+19005550123", true},
		{limited, "csta", "tel:+1900-1;postd=0049", "+19001", true},
		{limited, "broadworks", "555-0123", "555-0123", true},
		{limited, "broadworks", "+44 (0)20 1", "+44201", false},
		{limited, "broadworks", "+1900 #0049", "+1900#0049", false},
		{limited, "broadworks", "+1900-1@elsewhere", "+1900-1@elsewhere", false},
		{free, "csta", "\u202a+1 (900) 555\u20110123\u202c", "+19005550123", true},
		{free, "csta", "\u202atel:+1900;ext=12\u202c", "tel:+1900;ext=12", true},
		{free, "broadworks", "\u202a1\u201101\u202c", "1-01", true},
		{limited, "broadworks", "555\u20110123", "555-0123", true},
		{limited, "broadworks", "+1\u202f900\u2013555", "+1900555", true},
		{limited, "broadworks", "\u200e+44 (0)20 1", "+44201", false},
		{limited, "csta", "\u200e+1\u2011901", "+1901", false},
		{limited, "csta", "\u200etel:+1900;postd=0049", "+1900", true},
		{limited, "broadworks", "+1900\u2028901", "+1900\u2028901", false},
		{limited, "broadworks", "( )", "( )", false},
	} {
		got := x.client.NumberToDial(s.View(), x.sw, x.written)
		refusal := x.client.MayCall(s.View(), x.sw, got)
		if got != x.dialled || (refusal == nil) != x.isAllowed {
			t.Errorf("%q on %s is dialled as %q, with the refusal %v", x.written, x.sw, got, refusal)
		}
	}
}

func TestTwoNumbersWithASlashAreRefused(t *testing.T) {
	s := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "bw", Protocol: "broadworks"}}}})
	c := Client{Setup: &fsm.Client{Destinations: []string{"5550123/9"}}}
	for written, isRefused := range map[string]bool{"555-0123 / 0124": true, "030 / 1234567": false, "+49 33203 / 12345": false, "5550123/9": false} {
		if refusal := c.CheckNumber(s.View(), "bw", c.NumberToDial(s.View(), "bw", written)); (refusal != nil) != isRefused {
			t.Errorf("%q: %v", written, refusal)
		}
	}
}
