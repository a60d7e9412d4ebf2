package config

import "github.com/holdline/holdline/linkd/drivers/broadworks"

// BroadWorks returns the block of a BroadWorks; nil for any other switch.
func (s *Switch) BroadWorks() *broadworks.Settings {
	own, _ := s.block().(*broadworks.Settings)
	return own
}
