package config

import "github.com/holdline/holdline/linkd/drivers/asterisk"

// Asterisk returns the block of an Asterisk; nil for any other switch.
func (s *Switch) Asterisk() *asterisk.Settings {
	own, _ := s.block().(*asterisk.Settings)
	return own
}
