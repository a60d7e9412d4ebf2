package hotstandby

import (
	"testing"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
)

func TestNodesNamesExtendTheSharedOnes(t *testing.T) {
	for shared, want := range map[xsp.Names]xsp.Names{
		{SetID: "set", ApplicationID: "app"}:                  {SetID: "set:a_1", ApplicationID: "app-a/1"},
		{SetID: "set", ApplicationID: "app", Controller: "c"}: {SetID: "set:a_1", ApplicationID: "app-a/1", Controller: "c-a/1"},
	} {
		if got := NamesOf(shared, "a/1"); got != want {
			t.Errorf("the names for %v are %v, want %v", shared, got, want)
		}
	}
}
