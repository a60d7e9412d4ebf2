package appserver

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // for hosts and containers without the zone database

	"github.com/holdline/holdline/linkd/apps/report"
)

// parameters reads the values of a query, and keeps the first problem with them.
type parameters struct {
	url.Values
	problem *problem
}

func (p *parameters) reject(detail string, args ...any) {
	if p.problem == nil {
		p.problem = invalid(detail, args...)
	}
}

// one returns a parameter that may not be repeated.
func (p *parameters) one(name string) (text string, ok bool) {
	if len(p.Values[name]) > 1 {
		p.reject("specify %s once", name)
	}
	return p.Get(name), p.Has(name)
}

// list returns the items of a parameter, which may be repeated or have commas.
func (p *parameters) list(name string) (items []string) {
	for _, text := range p.Values[name] {
		for item := range strings.SplitSeq(text, ",") {
			items = append(items, item)
		}
	}
	if len(items) > maxFilters || slices.ContainsFunc(items, func(item string) bool { return strings.TrimSpace(item) == "" }) {
		p.reject("%s takes at most %d values, none of them empty", name, maxFilters)
	}
	return items
}

// numbers is list for telephone numbers. A + that was not escaped arrives as a space.
func (p *parameters) numbers(name string) []string {
	items := p.list(name)
	for i, item := range items {
		if rest, ok := strings.CutPrefix(item, " "); ok {
			items[i] = "+" + rest
		}
	}
	return items
}

// integer returns a parameter from 1 to most, or its default.
func (p *parameters) integer(name string, byDefault, most int) int {
	text, ok := p.one(name)
	if !ok {
		return byDefault
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		p.reject("%s must be 1 to %d", name, most)
	}
	return n
}

// boolean returns nil for an absent parameter.
func (p *parameters) boolean(name string) *bool {
	text, ok := p.one(name)
	if !ok {
		return nil
	}
	if text != "true" && text != "false" {
		p.reject("%s must be true or false", name)
	}
	return new(text == "true")
}

// maxDuration bounds a threshold or an interval.
const maxDuration = 31 * 24 * time.Hour

// milliseconds returns a duration of at least a second, or its default. A bare number is seconds.
func (p *parameters) milliseconds(name string, byDefault time.Duration) int64 {
	text, ok := p.one(name)
	if !ok {
		return byDefault.Milliseconds()
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		d, err = time.ParseDuration(text + "s")
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		var n uint64
		n, err = strconv.ParseUint(days, 10, 8)
		d = time.Duration(n) * 24 * time.Hour
	}
	if err != nil || d < time.Second || d > maxDuration {
		p.reject("%s %.40q must be a duration such as 20s, 30m or 1d, from 1s to %.0fh", name, text, maxDuration.Hours())
	}
	return d.Milliseconds()
}

// zone returns time_zone, or nil.
func (p *parameters) zone() *time.Location {
	name, ok := p.one("time_zone")
	if !ok {
		return nil
	}
	zone, err := time.LoadLocation(strings.ReplaceAll(name, " ", "+"))
	if err != nil || name == "" || name == "Local" { // the nodes' own zones may differ
		p.reject("time_zone %.40q must be an IANA name, such as Europe/Berlin", name)
	}
	return zone
}

// period returns from and to.
func (p *parameters) period() report.Period {
	read := func(name string) int64 {
		text, ok := p.one(name)
		if !ok {
			return 0
		}
		if i := strings.LastIndexByte(text, ' '); i > len(time.DateOnly) { // the + of an offset
			text = text[:i] + "+" + text[i+1:]
		}
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			p.reject("%s %.40q must be an RFC 3339 time with an offset, such as 2026-03-01T08:00:00Z", name, text)
		}
		return max(t.UnixMilli(), 1)
	}
	period := report.Period{FromMS: read("from"), ToMS: read("to")}
	if period.ToMS != 0 && period.ToMS < period.FromMS {
		p.reject("to must not be before from")
	}
	return period
}

// enumerated is list for the values of a protobuf enum, which the API writes in lower case.
func enumerated[T ~int32](p *parameters, name string, values map[string]int32) (all []T) {
	for _, item := range p.list(name) {
		value, ok := values[strings.ToUpper(item)]
		if !ok {
			p.reject("%s %.40q must be one of %s", name, item, strings.ToLower(strings.Join(slices.Sorted(maps.Keys(values)), ", ")))
		}
		all = append(all, T(value))
	}
	return all
}
