package config

import "github.com/holdline/holdline/linkd/links/amilink"

// Asterisk returns the block of an Asterisk; nil for any other switch.
func (s *Switch) Asterisk() *amilink.Settings {
	own, _ := s.block().(*amilink.Settings)
	return own
}
