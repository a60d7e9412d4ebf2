package config

import "github.com/holdline/holdline/linkd/links/xsilink"

// BroadWorks returns the block of a BroadWorks; nil for any other switch.
func (s *Switch) BroadWorks() *xsilink.Settings {
	own, _ := s.block().(*xsilink.Settings)
	return own
}
