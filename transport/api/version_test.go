package api

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestBuildSaysTheCommit(t *testing.T) {
	settings := []debug.BuildSetting{{Key: "vcs.revision", Value: "e6bc4201d8f0a7c3"}, {Key: "vcs.time", Value: "2026-12-23T19:08:13Z"}, {Key: "vcs.modified", Value: "false"}}
	if got, want := build(settings), "commit e6bc4201d8f0 of 2026-12-23T19:08:13Z, go"; !strings.HasPrefix(got, want) {
		t.Errorf("says %q, want %q first", got, want)
	}
	settings[2].Value = "true"
	if got := build(settings); !strings.Contains(got, " with local changes, ") {
		t.Errorf("says %q of a changed tree", got)
	}
	if got := build(nil); !strings.HasPrefix(got, "commit unknown, ") {
		t.Errorf("says %q without a commit", got)
	}
}
