package diagnose

import (
	"os"
	"regexp"
	"testing"
	"time"
)

// The page for the outage can inhibit a ticket's first notification. Alertmanager's second one follows after 5 minutes.
func TestReplacedHistoryLastsUntilATicketIsSent(t *testing.T) {
	routes, err := os.ReadFile("../../../docs/deploy/monitoring/alertmanager.yml")
	if err != nil {
		t.Fatal(err)
	}
	setting := regexp.MustCompile(`(?m)^  group_wait: (\w+)`).FindSubmatch(routes)
	if setting == nil {
		t.Fatal("the route of tickets has no group_wait")
	}
	wait, err := time.ParseDuration(string(setting[1]))
	if err != nil {
		t.Fatal(err)
	}
	if second := wait + 5*time.Minute; replacementShown <= second {
		t.Errorf("the finding lasts %s, but a ticket can take %s", replacementShown, second)
	}
}
