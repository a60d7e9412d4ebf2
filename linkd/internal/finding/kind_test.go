package finding

import (
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestEachNameHasOneRow(t *testing.T) {
	seen := make(map[string]bool)
	for _, k := range Kinds() {
		if seen[k.Name] || k.Cause == "" {
			t.Errorf("%+v is a duplicate, or has no cause", k)
		}
		seen[k.Name] = true
	}
}

func TestKindOfANewerReleaseCountsForTheCluster(t *testing.T) {
	f := &apipb.Finding{Name: "newer", Health: Degraded}
	if ScopeOf(f) != Cluster || !IsProblem(f) || KindOf(f).Cause != "other" {
		t.Errorf("its kind is %+v", KindOf(f))
	}
}
