package config

import (
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/links/cstalink"
)

// CSTA returns a switch's CSTA settings; nil if it speaks another protocol.
func (s *Switch) CSTA() *cstalink.Settings {
	if s.Protocol != "csta" {
		return nil
	}
	return s.cstaSettings()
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
		if field, err := check(own); err != nil {
			d.errorf(d.at[field], "%v", err)
		}
	}
}
