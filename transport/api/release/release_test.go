package release

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestChangelogStartsWithThisVersion(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := regexp.MustCompile(`(?m)^## (\S+)`).FindStringSubmatch(string(changelog))
	if want := strings.TrimSuffix(Version, ".0"); newest == nil || newest[1] != want {
		t.Errorf("the changelog starts with %q, want version %s", newest, want)
	}
}
