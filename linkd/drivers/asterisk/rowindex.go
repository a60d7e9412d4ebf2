package asterisk

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// rowIndex finds the rows of the channel list that may be related to something. It only narrows a
// search, so keys of different kinds may collide.
type rowIndex struct {
	rows   []*ami.Message
	places map[string][]int
}

func indexRows(rows []*ami.Message, keysOf func(*ami.Message) []string) rowIndex {
	x := rowIndex{rows: rows, places: make(map[string][]int)}
	for i, m := range rows {
		for _, key := range keysOf(m) {
			x.places[key] = append(x.places[key], i)
		}
	}
	return x
}

// find returns the rows that have one of some keys, in the order of the list.
func (x rowIndex) find(keys ...string) (rows []*ami.Message) {
	var places []int
	for _, key := range keys {
		places = append(places, x.places[key]...)
	}
	slices.Sort(places)
	for _, i := range slices.Compact(places) {
		rows = append(rows, x.rows[i])
	}
	return rows
}

// dialTargets returns every dial string for which dials finds an entry in Dial's arguments.
func dialTargets(data string) (targets []string) {
	data, _, _ = strings.Cut(data, ",")
	for entry := range strings.SplitSeq(data, "&") {
		tech, _, _ := strings.Cut(entry, "/")
		targets = append(targets, entry)
		for i, r := range entry {
			switch r {
			case '/':
				targets = append(targets, entry[:i])
			case '@':
				targets = append(targets, tech+"/"+entry[i+1:])
			}
		}
	}
	return targets
}
