package config

import (
	"reflect"

	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// CSTA returns a switch's CSTA settings; nil if it speaks another protocol.
func (s *Switch) CSTA() *cstalink.Settings {
	if s.Protocol != "csta" {
		return nil
	}
	return s.cstaSettings()
}

// applyProfile gives a switch a profile's defaults. The Raft log stores the resulting settings, so a
// release that changes a profile changes no running cluster.
func (s *Switch) applyProfile(name profile.Name) {
	defaults := profile.Of(name).Settings
	for _, f := range setting.Fields(reflect.ValueOf(s).Elem()) {
		if text, ok := defaults[f.Name]; ok {
			_ = f.Set(text) // a test has set each
		}
	}
}

// defaults lists a switch's settings as they are if its block states only its profile.
func (s *Switch) defaults() []setting.Field {
	plain := NewSwitch()
	if own := s.cstaSettings(); own != nil {
		plain.applyProfile(own.Profile)
	}
	return setting.Fields(reflect.ValueOf(&plain).Elem())
}

// checkListeners reports what one of the checks of the CSTA listeners finds.
func (d *decoder) checkListeners(c *Config, check func(*cstaserver.Options) (field any, err error)) {
	for i := range c.Listeners {
		if field, err := check(&c.Listeners[i]); err != nil {
			d.errorf(d.at[field], "%v", err)
		}
	}
}

// checkCSTA reports what one of the checks of a switch's CSTA settings finds.
func (d *decoder) checkCSTA(s *Switch, check func(*cstalink.Settings) (field any, err error)) {
	if own := s.CSTA(); own != nil {
		if field, err := check(own); err != nil && own.Profile != "" {
			d.errorf(d.at[field], "%v (with the defaults of profile %q)", err, own.Profile)
		} else if err != nil {
			d.errorf(d.at[field], "%v", err)
		}
	}
}
