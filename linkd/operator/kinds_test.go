package operator

import "testing"

func TestReleasedConstantsKeepTheirKinds(t *testing.T) {
	for k, want := range map[Kind]string{
		LinkLost: "link_lost", NoLeader: "no_leader", AliasMissing: "alias_missing", CertificateMismatch: "certificate_mismatch",
		EdgeInMemory: "edge_in_memory", MemoryShort: "memory_short",
	} {
		if got := k.Finding(OK, "", "", "").Name; got != want || Kinds()[k] != want || Cause(want) == "other" {
			t.Errorf("kind %d is %s with the cause %s, want %s", k, got, Cause(got), want)
		}
	}
}
