package webui

import (
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func get(t *testing.T, path string) *http.Response {
	t.Helper()
	w := httptest.NewRecorder()
	Handler("cluster.html", func() []string { return []string{"10.0.0.2:7500"} }).ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w.Result()
}

var named = regexp.MustCompile(`(?:src|href|from) ?= ?"([^"]*)"|from "([^"]*)"`)

// All that the pages load is theirs, is there, and is something that the policy lets them load:
// no style or script stands in the markup.
func TestPagesLoadTheirOwnFiles(t *testing.T) {
	found := 0
	err := fs.WalkDir(embedded, "files", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), "uplot.") || strings.HasPrefix(d.Name(), "idiomorph.") {
			return err
		}
		text, err := fs.ReadFile(embedded, name)
		if strings.HasSuffix(name, ".html") && regexp.MustCompile(`style=|<style|<script>| on[a-z]+=`).Match(text) {
			t.Errorf("%s has a style or a script in its markup", name)
		}
		for _, m := range named.FindAllStringSubmatch(string(text), -1) {
			path := strings.Replace(m[1]+m[2], "./", "/page/", 1)
			if path == "/" || path == "/cluster" || path == "/wallboard" || path == "/agent" || strings.HasPrefix(path, "#") {
				continue
			}
			found++
			if r := get(t, path); r.StatusCode != http.StatusOK || !strings.HasPrefix(path, "/page/") {
				t.Errorf("%s loads %s: %s", name, path, r.Status)
			}
		}
		return err
	})
	if err != nil || found < 10 {
		t.Errorf("found %d files: %v", found, err)
	}
}

func TestPolicy(t *testing.T) {
	r := get(t, "/")
	body, _ := io.ReadAll(r.Body)
	if !strings.Contains(string(body), "<title>Holdline</title>") {
		t.Errorf("got %s", body)
	}
	policy := r.Header.Get("Content-Security-Policy")
	for _, want := range []string{"default-src 'none'", "script-src 'self';", "require-trusted-types-for 'script'", "connect-src 'self' https://10.0.0.2:7500"} {
		if !strings.Contains(policy, want) {
			t.Errorf("the policy lacks %q: %s", want, policy)
		}
	}
	if strings.Contains(policy, "unsafe") {
		t.Errorf("the policy is unsafe: %s", policy)
	}
}
