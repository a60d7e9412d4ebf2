package probe

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/config"
)

// listTimeout bounds the login and the lists of one link.
const listTimeout = 20 * time.Second

// rowsOf returns a function that adds a row to the table of a softswitch's report.
func rowsOf(table io.Writer) func(name, format string, args ...any) {
	return func(name, format string, args ...any) {
		fmt.Fprintf(table, "  %s\t%s\n", name, strings.Map(printable, fmt.Sprintf(format, args...)))
	}
}

// describeUnlisted reports the configured phones and queues that a softswitch's lists lack.
func describeUnlisted(row func(name, format string, args ...any), sw *config.Switch, isListed func(name string) bool) {
	var unknown []string
	for _, dn := range sw.InOrder() {
		if (dn.Kind == "station" || dn.Kind == "acd") && !isListed(dn.Number) && !slices.ContainsFunc(dn.Aliases, isListed) {
			unknown = append(unknown, dn.Number)
		}
	}
	if len(unknown) > 0 {
		row("DNs", "%d are neither listed nor registered, such as %s", len(unknown), unknown[0])
	}
}
