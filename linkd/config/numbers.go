package config

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// Numbers are all DNs of a switch, those of its ranges included.
func (s *Switch) Numbers() map[string]DN {
	all := make(map[string]DN)
	for d := range s.all() {
		all[d.Number] = d
	}
	return all
}

// InOrder are the DNs of Numbers as people count them.
func (s *Switch) InOrder() []DN { return slices.Collect(s.all()) }

// all yields the DNs in order, expanding ranges as it goes.
func (s *Switch) all() iter.Seq[DN] {
	return func(yield func(DN) bool) {
		own := make([]*DN, len(s.DNs))
		for i := range own {
			own[i] = &s.DNs[i]
		}
		slices.SortFunc(own, func(a, b *DN) int { return byNumber(a.Number, b.Number) })
		for _, r := range s.sortedRanges() {
			for number := range r.Numbers() {
				overridden := false
				for ; len(own) > 0 && byNumber(own[0].Number, number) <= 0; own = own[1:] {
					if overridden = own[0].Number == number; !yield(*own[0]) {
						return
					}
				}
				if !overridden && !yield(DN{Number: number, Kind: r.Kind, ServiceFrom: r.ServiceFrom, OwnerClients: r.OwnerClients, Site: r.Site}) {
					return
				}
			}
		}
		for _, d := range own {
			if !yield(*d) {
				return
			}
		}
	}
}

func (s *Switch) countDNs() (n int) {
	ranges := s.sortedRanges()
	for _, r := range ranges {
		n += r.Size()
	}
	for i := range s.DNs {
		if ranges.find(s.DNs[i].Number) == nil {
			n++
		}
	}
	return n
}

// sortedRanges are ranges in the order of their first numbers.
type sortedRanges []*Range

func (s *Switch) sortedRanges() sortedRanges {
	all := make(sortedRanges, len(s.Ranges))
	for i := range all {
		all[i] = &s.Ranges[i]
	}
	slices.SortStableFunc(all, func(a, b *Range) int { return byNumber(a.From, b.From) })
	return all
}

// find returns the range that contains a number, or nil.
func (all sortedRanges) find(number string) *Range {
	i, _ := slices.BinarySearchFunc(all, number, func(r *Range, n string) int { return byNumber(r.To, n) })
	if i == len(all) || byNumber(all[i].From, number) > 0 || strings.Trim(number, "0123456789") != "" {
		return nil
	}
	return all[i]
}

// SetNumbers gives a switch DNs, neighbours that are alike as ranges. It sorts all, in which no number may
// be twice.
func (s *Switch) SetNumbers(all []DN) {
	s.DNs, s.Ranges = nil, nil
	slices.SortFunc(all, func(a, b DN) int { return byNumber(a.Number, b.Number) })
	for len(all) > 0 {
		first, n := all[0], 1
		for n < min(len(all), maxRange) && continues(&all[n-1], &all[n]) {
			n++
		}
		if n > 1 {
			s.Ranges = append(s.Ranges, Range{From: first.Number, To: all[n-1].Number, Kind: first.Kind, ServiceFrom: first.ServiceFrom, OwnerClients: first.OwnerClients, Site: first.Site})
		} else {
			s.DNs = append(s.DNs, first)
		}
		all = all[n:]
	}
}

// continues reports whether a DN can follow another in a range.
func continues(a, b *DN) bool {
	return sameOwnSettings(*a, DN{}) && sameOwnSettings(*b, DN{}) && alike(*a, *b) && follows(a.Number, b.Number)
}

func alike(a, b DN) bool {
	return a.Kind == b.Kind && a.ServiceFrom == b.ServiceFrom && a.Site == b.Site && slices.Equal(a.OwnerClients, b.OwnerClients)
}

// sameSettings compares two DNs apart from their numbers.
func sameSettings(a, b DN) bool { return alike(a, b) && sameOwnSettings(a, b) }

// sameOwnSettings compares the settings that a range cannot have.
func sameOwnSettings(a, b DN) bool {
	return sameNames(a, b) && a.WrapUp == b.WrapUp && a.DefaultRoute == b.DefaultRoute && slices.Equal(a.FurtherRoutes, b.FurtherRoutes)
}

func sameNames(a, b DN) bool {
	return a.UserID == b.UserID && a.DisplayName == b.DisplayName && slices.Equal(a.Aliases, b.Aliases) && slices.Equal(a.DialledAs, b.DialledAs)
}

// byNumber orders DNs as people count: 99 before 100.
func byNumber(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

// follows tells whether a number of as many digits is the next one.
func follows(a, b string) bool {
	if len(a) != len(b) || len(a) > 18 {
		return false
	}
	n, err := strconv.ParseUint(a, 10, 64)
	m, err2 := strconv.ParseUint(b, 10, 64)
	return err == nil && err2 == nil && m == n+1
}
