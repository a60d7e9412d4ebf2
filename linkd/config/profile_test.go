package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/internal/setting"
)

func switchWith(lines string) (*Shared, error) {
	return ParseShared("pbx.hcl", []byte("switch \"pbx\" {\n"+lines+"\nlink \"a\" { address = \"192.0.2.1:1040\" }\n}"))
}

func TestEveryProfileIsValidAndIsExportedByItsName(t *testing.T) {
	for _, name := range profile.Name("").Choices() {
		shared, err := switchWith(fmt.Sprintf("profile = %q", name))
		if err != nil {
			t.Fatal(err)
		}
		plain := NewSwitch()
		fields := setting.Fields(reflect.ValueOf(&plain).Elem())
		for key, text := range profile.Of(profile.Name(name)).Settings {
			i := slices.IndexFunc(fields, func(f setting.Field) bool { return f.Name == key })
			if i < 0 || fields[i].Set(text) != nil {
				t.Errorf("%s: cannot set %s to %q", name, key, text)
			}
		}
		if written := string(shared.Write()); !shared.Switches[0].CSTA().Relay || strings.Contains(written, "relay") || !strings.Contains(written, name) {
			t.Errorf("%s: settings %+v are written as\n%s", name, shared.Switches[0].CSTA(), written)
		}
	}
}

func TestSettingsOverrideTheProfileAndSurviveAnExport(t *testing.T) {
	shared, err := switchWith("standby = \"hot\"\nprofile = \"hipath-3000\"\nrelay = false")
	for range 2 {
		if err != nil {
			t.Fatal(err)
		}
		if s := &shared.Switches[0]; s.Standby != "hot" || s.CSTA().Relay || s.CSTA().Framing != "hipath" {
			t.Errorf("standby %q, settings %+v", s.Standby, s.CSTA())
		}
		shared, err = ParseShared("export.hcl", shared.Write())
	}
}

func TestWrongProfileIsRejected(t *testing.T) {
	for lines, want := range map[string]string{
		"profile = \"hipath-3000\"\nencoding = \"xml\"":    `defaults of profile "hipath-3000"`,
		`profile = "panasonic"`:                            "panasonic-kx",
		"profile = \"avaya-aes\"\nprotocol = \"asterisk\"": "profiles are for CSTA switches",
	} {
		if _, err := switchWith(lines); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", lines, err, want)
		}
	}
}
