package ctl

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// splitRange also matches misspelt ranges, which must not become the name of one DN.
var splitRange = regexp.MustCompile(`^([+*#]*)([0-9]+)(\p{Pd}+|\.{2,})([+*#]*)([0-9]+)$`).FindStringSubmatch

// dnRange is a prefix with consecutive numbers of one width. A single DN is a prefix with the width 0.
type dnRange struct {
	argument    int // from 1
	prefix      string
	width       int
	first, size uint64
}

// parseRange reads a DN or a range of an argument.
func parseRange(item string, argument int) (r dnRange, err error) {
	if err := checkNoIPAddress(item); err != nil {
		return r, err
	}
	if strings.Trim(item, "-") != item {
		return r, usagef("%s is not a range: write it without spaces, such as 2000-2019", item)
	}
	parts := splitRange(item)
	if parts == nil {
		return dnRange{argument: argument, prefix: item, size: 1}, nil
	}
	prefix, from, separator, to := parts[1], parts[2], parts[3], parts[5]
	first, _ := strconv.ParseUint(from, 10, 64) // on overflow it exceeds last
	last, err := strconv.ParseUint(to, 10, 63)
	switch {
	case separator != "-", prefix != parts[4]:
		return r, usagef("%s is not a range: write both numbers in full with a hyphen, such as +49301000-+49301009", item)
	case err != nil, len(from) != len(to), first > last:
		return r, usagef("%s is not a range: write two ascending numbers of equal length, such as 2000-2019", item)
	case last-first >= fewRows:
		return r, usagef("%s has more than %d DNs: use linkctl dn import", item, fewRows)
	}
	return dnRange{argument: argument, prefix: prefix, width: len(from), first: first, size: last - first + 1}, nil
}

// expandRanges returns a row for each DN, once. It first checks that a cluster can hold them.
func expandRanges(ranges []dnRange) (rows []dnfile.Row, err error) {
	var total uint64
	for _, r := range ranges {
		total += r.size
	}
	if total > api.MaxDevices {
		return nil, usagef("the ranges have more than %d DNs, which is the limit of a cluster", api.MaxDevices)
	}
	seen := make(map[string]bool)
	for _, r := range ranges {
		for i := range r.size {
			id := r.prefix
			if r.width > 0 {
				id += fmt.Sprintf("%0*d", r.width, r.first+i)
			}
			if !seen[id] {
				rows = append(rows, dnfile.Row{Line: r.argument, Device: &apipb.DeviceInfo{Id: id, Provisioned: true}})
			}
			seen[id] = true
		}
	}
	return rows, nil
}
