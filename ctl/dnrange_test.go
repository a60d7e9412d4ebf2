package ctl

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/ctl/internal/dnfile"
)

func TestRangeIsExpandedOrRefused(t *testing.T) {
	for argument, want := range map[string]string{
		"+49301009-+49301010":              "[+49301009 +49301010]",
		"*08-*09,sales-1,*09":              "[*08 *09 sales-1]",
		"+49301000-49301009":               "is not a range",
		"+49301000-09":                     "is not a range",
		"+49301009-+49301000":              "is not a range",
		"1000\u20131009":                   "is not a range",
		"1000..1009":                       "is not a range",
		"+49000000000-+49999999999":        "more than 10000 DNs",
		strings.Repeat("10000-19999,", 51): "the limit of a cluster",
	} {
		rows, err := parseNewDNs([]string{argument})
		got := fmt.Sprint(each(rows, func(r dnfile.Row) string { return r.Device.Id }), err)
		if !strings.Contains(got, want) {
			t.Errorf("%.30s: %.100s, want %s", argument, got, want)
		}
	}
}
