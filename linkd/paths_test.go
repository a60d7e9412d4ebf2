package linkd_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sourcePath matches the name of a Go file, and any path that begins in one of the code's top folders or in internal.
var sourcePath = regexp.MustCompile(`\b(?:[\w-]+/)*[\w-]+\.go\b|(?:^|[^\w/-]|\./)((?:cmd|ctl|fsm|linkd|transport|internal)(?:/[\w-]+)+)`)

// pathEndings returns every path in the repository, and each ending of it that begins after a slash.
func pathEndings(t *testing.T) map[string]bool {
	t.Helper()
	endings := make(map[string]bool)
	err := fs.WalkDir(os.DirFS(".."), ".", func(name string, d fs.DirEntry, err error) error {
		if name == ".git" && d.IsDir() || slices.Contains(madeHere, name) {
			return fs.SkipDir
		}
		for more := true; more; _, name, more = strings.Cut(name, "/") {
			endings[name] = true
			endings[strings.TrimSuffix(name, path.Ext(name))] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return endings
}

// A page may shorten a path from the left, as in clients/feed.go. The changelog names paths that are gone.
func TestPathsInPagesExist(t *testing.T) {
	exists := pathEndings(t)
	checked := 0
	for page, text := range pages(t) {
		if page == "CHANGELOG.md" {
			continue
		}
		for _, match := range sourcePath.FindAllStringSubmatch(text, -1) {
			name := match[1]
			if name == "" {
				name = match[0]
			}
			checked++
			if !exists[name] {
				t.Errorf("%s names %s, which does not exist", page, name)
			}
		}
	}
	if checked < 100 {
		t.Errorf("checked only %d paths", checked)
	}
}
