package e2e

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/setup"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
)

func TestSmallChangesAreUndoneWithoutAnEditor(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		startBranch(t, bed)
		r := start(t, bed, drill.SceneOptions{})
		linkctl := func(line string, status int, want string) {
			t.Helper()
			r.operate(t, status, want, strings.Fields(line)...)
		}
		old := r.open(t, r.leader.CSTA["tserver1"], "", 6)
		old.monitor(t, "1900")
		linkctl("client add ts --addresses 192.0.2.1 --may monitor", 0, "added")
		before := r.operate(t, 0, "", "export")

		linkctl("client set ts --addresses 192.0.2.2 --dns 1000", 0, `addresses ["192.0.2.1"] -> ["192.0.2.2"], dns unset -> ["1000"]`)
		linkctl("client set ts --dns=", 2, "dns")
		linkctl("client set ts --clear addresses", 2, "cannot be identified")
		linkctl("client set ts --may monitor,archive --optional", 0, "optional false -> true")
		linkctl("client set ts --may monitor", 2, "needs confirmation")
		linkctl("client set ts --may monitor --optional=false --yes", 0, "deletes the backlog")
		linkctl("client set typo --may monitor", 1, "unknown client")
		linkctl("client set ts --addresses 192.0.2.1 --clear dns", 0, "1 change applied")

		linkctl("dn add 0998-0999,0999 kind=acd", 0, "2 created")
		linkctl("dn add 0999 kind=acd", 0, "1 unchanged")
		linkctl("dn add 0997 0999", 1, "DN 0999 exists with other settings")
		linkctl("dn add --switch typo 0997", 1, "typo")
		linkctl("dn add --dry-run 0996", 0, "1 created")
		linkctl("dn delete 0998 0999", 0, "deleted")

		linkctl("switch remove --yes pbx", 6, "only switch")
		r.edit(t, r.leader, setup.Changes{RemoveSwitch: "pbx"}, "", "only switch")
		for i, n := range r.Cluster.Nodes {
			seed := setup.Seed{Asterisk: "127.0.0.1:910", User: "cti", PasswordFile: "-", DNs: "1000"}
			r.edit(t, n, setup.Changes{AddSwitch: "branch", Listener: "csta", Port: 920 + i, Seed: seed}, branchPassword, "Reloaded")
		}
		r.awaitFileNotes(t, 0)
		linkctl("links remove branch-1", 6, "only link")
		linkctl("links add --switch branch dead 127.0.0.1:919", 0, "1 change applied")
		linkctl("links add --switch branch dead 127.0.0.1:919", 0, "nothing to change")
		linkctl("links add --switch branch dead 127.0.0.1:911", 1, "exists with other settings")
		linkctl("links add --switch pbx dead 127.0.0.1:911", 2, "unique")
		linkctl("links remove branch-1", 6, "only working link")
		linkctl("links remove dead", 0, "1 change applied")
		linkctl("links add --switch branch branch-2 127.0.0.1:911", 0, "1 change applied")
		r.awaitFileNotes(t, 0)
		linkctl("links remove --dry-run branch-2", 0, "remove")
		linkctl("links remove branch-1", 0, "1 change applied")
		linkctl("switch", 0, "branch-2")

		removal := setup.Changes{RemoveSwitch: "branch"}
		for _, n := range r.Cluster.Nodes {
			r.edit(t, n, removal, "", "remove csta_listener")
		}
		linkctl("switch remove branch", 2, "needs confirmation")
		linkctl("switch remove --yes branch", 0, "1 change applied")
		r.awaitFileNotes(t, 0)
		r.edit(t, r.leader, removal, "", "No switch uses")
		r.edit(t, r.leader, removal, "", "Nothing was changed")
		r.awaitFileNotes(t, 0)

		linkctl("export", 0, before)
		old.monitor(t, "1901")
	})
}
