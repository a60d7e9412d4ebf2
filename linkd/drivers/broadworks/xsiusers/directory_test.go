package xsiusers

import (
	"errors"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/transport/xsi"
)

func newDirectory() *Directory { return New(xsitest.NewState(), xsitest.Domain, nil) }

func TestOnlyTheSwitchsDomainIsOmittedFromADevice(t *testing.T) {
	d := newDirectory()
	for user, device := range map[string]string{"1000@pbx.example": "1000", "1000@other.example": "1000@other.example"} {
		if got := d.Device(user); got != device {
			t.Errorf("the device of %s is %s", user, got)
		}
		if got := d.UserID(device); got != user {
			t.Errorf("the user of %s is %s", device, got)
		}
	}
}

func TestHostStandsForItsGuest(t *testing.T) {
	d := newDirectory()
	d.SetGuest("1000", d.AsGuest("1001"))
	if got := d.Device("1001@pbx.example"); got != "1000" || d.IsTarget("1000", "1000@pbx.example") || d.Targets("1001") != nil {
		t.Errorf("the guest's events belong to %s, and its own DN has the targets %v", got, d.Targets("1001"))
	}
	if _, err := d.Reserve("1002", d.AsGuest("1001")); !errors.Is(err, ErrTaken) {
		t.Errorf("a second host for the guest gives %v", err)
	}
	d.SetGuest("1000", Guest{})
	if got := d.Device("1001@pbx.example"); got != "1001" {
		t.Errorf("the former guest's events belong to %s", got)
	}
}

func TestNumberOfAnAddress(t *testing.T) {
	for uri, want := range map[string]string{
		"tel:+15550100;ext=1": "+15550100", "sip:+15550100@as.example;user=phone": "+15550100", "SIPS:%2B15550100;npdi@as.example:5061;USER=phone": "+15550100",
		"sip:5550100@192.0.2.1;transport=tcp;user=phone": "5550100", "sip:+15550100@as.example": "+15550100", "sip:alice@as.example;transport=tcp": "alice@as.example",
		"1000": "1000",
	} {
		if got := Number(xsi.Address{URI: uri}); got != want {
			t.Errorf("%s is %q, want %q", uri, got, want)
		}
	}
}
