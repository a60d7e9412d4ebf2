package nodefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/config"
)

const original = `
node {
  id = "n1"
  data_dir = "data"
}
cluster {
  peer "n1" { address = "127.0.0.1:7400" }
  peer "n2" { address = "127.0.0.2:7400" }
}
app_listener "app" {
  address = ":8480"
  switch = "pbx"
}
client "desk" { addresses = ["192.0.2.1"] }
client "ivr" { addresses = ["192.0.2.2"] }
switch "pbx" {
  protocol = "asterisk"
  asterisk {
    user = "cti"
    password_file = "old.password"
  }
  link "a" { address = "192.0.2.5:5038" }
  dn "1000" {}
}
#more
`

// edited returns the original file after pairs of replacements.
func edited(t *testing.T, pairs ...string) *config.Config {
	t.Helper()
	c, err := config.Parse("linkd.hcl", []byte(strings.NewReplacer(pairs...).Replace(original)))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestEachEditNeedsAReloadARestartOrTheCluster(t *testing.T) {
	for _, c := range []struct{ old, new, reload, restart, cluster string }{
		{old: "#more", new: "# a comment"},
		{old: "127.0.0.2", new: "127.0.0.9"},
		{old: "client ", new: "# "},
		{old: `dn "1000" {}`, new: ""},
		{old: `dn "1000" {}`, new: "dn_range {\nfrom = \"1000\"\nto = \"1000\"\n}"},
		{old: ":8480", new: ":8481", reload: `change app_listener "app"`},
		{old: `"app"`, new: `"crm"`, reload: `add app_listener "crm"; remove app_listener "app"`},
		{old: "old.password", new: "new.password", reload: `change credentials of switch "pbx"`},
		{old: `"data"`, new: "\"data\"\nlog_level = \"debug\"\ntiming = \"wan\"", reload: "change log_level", restart: "node.timing"},
		{old: `"n2"`, new: `"n3"`, restart: "cluster.peer"},
		{old: "#more", new: "limits { entry_bytes = 8192 }", restart: "limits.entry_bytes"},
		{old: "#more", new: "limits { sessions = 9 }", cluster: "sessions of limits was changed"},
		{old: `"ivr"`, new: `"tv"`, cluster: `client "ivr" was removed; client "tv" was added`},
		{old: `"cti"`, new: `"admin"`, cluster: `user of switch "pbx" asterisk was changed`},
		{old: "{}", new: "{}\ndn \"1001\" {}", cluster: `switch "pbx" dn "1001" was added`},
		{old: "#more", new: "switch \"west\" {\nlink \"w\" { address = \"192.0.2.6:1\" }\ndn \"1\" {}\n}", cluster: `switch "west" was added`},
	} {
		running, file := edited(t), edited(t, c.old, c.new)
		seed := LoadSeed(t.TempDir(), "cluster", running.Shared())
		seed.Observe(file.Shared())
		seed.Settle(running.Shared())
		got := [3]string{strings.Join(Changes(running, file), "; "), strings.Join(NeedRestart(running, file), "; "), strings.Join(seed.Edits(), "; ")}
		if want := [3]string{c.reload, c.restart, c.cluster}; got != want {
			t.Errorf("%q -> %q: got %q, want %q", c.old, c.new, got, want)
		}
		if left := Changes(Reloaded(running, file), file); left != nil {
			t.Errorf("%q -> %q: a reload leaves %q", c.old, c.new, left)
		}
	}
}

func TestEditIsPendingUntilItIsUndoneOrInTheCluster(t *testing.T) {
	dir := t.TempDir()
	for _, step := range []struct {
		name, file, cluster string // the link's port
		pending             int
	}{
		{"an outdated file at the first start", "1", "2", 0},
		{"the cluster changes", "1", "3", 0},
		{"the file is edited", "4", "3", 1},
		{"the node restarts", "4", "3", 1},
		{"the file is edited again", "5", "3", 1},
		{"both edits are undone", "1", "3", 0},
		{"a new edit", "6", "3", 1},
		{"the cluster gets it", "6", "6", 0},
		{"the cluster moves on", "6", "7", 0},
		{"another edit", "8", "7", 1},
		{"the cluster gets it and moves on between two checks", "8", "9", 0},
	} {
		file := edited(t, "5038", step.file).Shared()
		seed := LoadSeed(dir, "cluster", file)
		seed.Observe(file)
		seed.Settle(edited(t, "5038", step.cluster).Shared())
		if err := seed.Save(dir); err != nil || len(seed.Edits()) != step.pending {
			t.Errorf("%s: pending %q, error %v", step.name, seed.Edits(), err)
		}
	}
}

func TestUnusableSeedFileStartsAgain(t *testing.T) {
	for _, content := range []string{"", `{"cluster":"cluster","te`, `{"cluster":"another"}`, `{"cluster":"cluster","text":"future {}"}`} {
		dir, file := t.TempDir(), edited(t).Shared()
		if err := os.WriteFile(filepath.Join(dir, seedFile), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		seed := LoadSeed(dir, "cluster", file)
		seed.Observe(file)
		if edits := seed.Edits(); edits != nil {
			t.Errorf("%q: pending %q", content, edits)
		}
	}
}
