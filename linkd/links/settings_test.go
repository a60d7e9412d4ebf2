package links_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestSettings(t *testing.T) {
	option := func(name, value string) *fsmpb.Option { return &fsmpb.Option{Name: name, Value: value} }
	sw := &fsm.Switch{Name: "s", Settings: []*fsmpb.Option{option("edition", "6"), option("user", "cti"), option("request_timeout", "3s")}}
	s, err := links.SettingsOf(linktest.Drivers, sw, &fsm.Link{Name: "l", Settings: []*fsmpb.Option{option("request_timeout", "700ms"), option("standby", "cold")}})
	if err != nil {
		t.Fatal(err)
	}
	if s.RequestTimeout != 700*time.Millisecond || s.Standby != links.Cold {
		t.Errorf("settings %+v", s)
	}
}

func TestSettingsThatCantBeUsed(t *testing.T) {
	for name, value := range map[string]string{
		"edition": "7", "keepalive": "10", "max_outstanding": "0", "resync_rate": "NaN", "retry_min": "-1s",
		"request_timeout": "2h", "filter": "none", "no_such": "1", "system_register": "maybe", "linger": "1.5s", "failback": "yes",
	} {
		s, err := links.SettingsOf(linktest.Drivers, &fsm.Switch{Name: "s", Settings: []*fsmpb.Option{{Name: name, Value: value}}}, &fsm.Link{Name: "l"})
		if err == nil || !strings.Contains(err.Error(), "switch s, link l") || !strings.Contains(err.Error(), name) {
			t.Errorf("error %v", err)
		}
		if want, _ := links.SettingsOf(linktest.Drivers, &fsm.Switch{}, &fsm.Link{}); !reflect.DeepEqual(s, want) {
			t.Errorf("%s = %s changed something", name, value)
		}
	}
}

// The active link keeps its settings and says so, but it does not stay unencrypted.
func TestActiveLinkAfterChangedSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1")
		defer r.Close()
		r.Begin("n1")
		active := func() (n links.LinkInfo) {
			time.Sleep(time.Minute)
			for _, l := range r.Nodes["n1"].Links.Status() {
				if l.State == links.Active {
					n = l
				}
			}
			return n
		}
		if r.Configure("ami_context", "other"); !active().Outdated {
			t.Error("the active link is not reported as outdated")
		}
		r.Configure("csta_tls", "true")
		if r.Configure(driver.TLSApplied, "true"); active().Name != "" {
			t.Error("an unencrypted link is still active")
		}
	})
}

// Release 0.15 stored no max_outstanding, and an unchanged file must not differ from its cluster.
func TestMaxOutstandingIsStoredOnlyIfItDiffersFromItsDefault(t *testing.T) {
	for limit, want := range map[int]bool{32: false, 1: true} {
		s := setting.Of[links.Settings](nil)
		s.MaxOutstanding = limit
		stored := setting.Options(&s)
		has := slices.ContainsFunc(stored, func(o *fsmpb.Option) bool { return o.Name == "max_outstanding" })
		if read := setting.Of[links.Settings](stored).MaxOutstanding; has != want || read != limit {
			t.Errorf("%d: stored %t, read as %d", limit, has, read)
		}
	}
}
