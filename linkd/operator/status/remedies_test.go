package status

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
)

func TestExpiringTokenNamesItsRenewal(t *testing.T) {
	if remedy := Renewal(&fsm.Token{Name: "crm"}); !strings.Contains(remedy, "linkctl token renew crm") {
		t.Error(remedy)
	}
}

func TestDownLinkNamesTheCommandThatRetries(t *testing.T) {
	r := well()
	down(r, "b")
	found := lostLinks(newSnapshot(r, nil, 0))
	const want = "correct the cause, then retry at once: linkctl links restart --node n1 b; linkctl links restart --node n2 b"
	if len(found) != 1 || found[0].Todo != want {
		t.Errorf("findings: %v", found)
	}
}
