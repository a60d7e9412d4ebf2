package asterisk

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
)

func TestTransferNeedsItsNumberInTheTransferContext(t *testing.T) {
	known := []string{"phones,1001", "phones,1002", "phones,44444", "xfer,1001", "xfer,1002", "xfer,70"}
	for name, x := range map[string]struct {
		own, global, exten string
		want               error
	}{
		"no transfer context":             {"", "", "44444", nil},
		"in both":                         {"xfer", "xfer", "1002", nil},
		"only the catch-all matches":      {"xfer", "xfer", "44444", softswitch.ErrUnrouted},
		"only in the transfer context":    {"xfer", "xfer", "70", softswitch.ErrUnrouted},
		"the endpoint's own context":      {"xfer", "", "44444", softswitch.ErrUnrouted},
		"after a consultation":            {"phones", "xfer", "44444", softswitch.ErrUnrouted},
		"restricted caller, wrong number": {noTransfer, "xfer", "44444", softswitch.ErrUnrouted},
		"restricted caller, right number": {noTransfer, "xfer", "1002", nil},
		"the global one bars all":         {"phones", noTransfer, "1002", nil},
	} {
		get := func(channel, variable string) (string, error) {
			switch place := strings.TrimSuffix(strings.TrimPrefix(variable, "DIALPLAN_EXISTS("), ",1)"); {
			case variable == transferVariable && channel == "":
				return x.global, nil
			case variable == transferVariable:
				return x.own, nil
			case slices.Contains(known, place):
				return "1", nil
			}
			return "0", nil
		}
		check := transferCheck{channel: "1.1", device: "1001", context: "phones", exten: x.exten}
		if got := check.run(get); got != x.want {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}
