package trace

import "slices"

// sharing lists the links of a shared connection.
type sharing struct {
	links   []*Source // of the source that Shared returns
	members []member  // of a stored source: those links at one time
}

// member is a link of a shared connection, with the flags that it had when a message was kept.
type member struct {
	source *Source
	flags  byte
}

// Shared returns the source of a connection that several links share. Its messages are stored once, and
// read as messages of each link.
func Shared(links []*Source) *Source {
	links = slices.DeleteFunc(slices.Clone(links), func(s *Source) bool { return s == nil })
	switch len(links) {
	case 0:
		return nil
	case 1:
		return links[0]
	}
	return &Source{ring: links[0].ring, shared: &sharing{links: links}}
}

// stored returns the source under which a message is stored now. The caller holds the ring's lock.
func (s *Source) stored() *Source {
	if s.shared == nil {
		return s
	}
	isOutdated := func(m member) bool { return m.flags != m.source.flags() }
	if s.current == nil || slices.ContainsFunc(s.current.shared.members, isOutdated) {
		s.current = &Source{shared: new(sharing)}
		for _, link := range s.shared.links {
			s.current.shared.members = append(s.current.shared.members, member{link, link.flags()})
		}
	}
	return s.current
}

// isAny reports whether a stored source, or a link that shares it, is wanted.
func (s *Source) isAny(wanted func(*Source) bool) bool {
	if s.shared == nil {
		return wanted(s)
	}
	return slices.ContainsFunc(s.shared.members, func(m member) bool { return wanted(m.source) })
}
