package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/setting"
)

const broadworksWith = "protocol = \"broadworks\"\nbroadworks {\n user = \"u\"\n domain = \"d\"\n%s\n}\n%s"

func TestTokenFileStaysOnTheNode(t *testing.T) {
	c, err := Parse("x.hcl", withSwitch(fmt.Sprintf(broadworksWith, `token_file = "/run/token"`, "")))
	if err != nil {
		t.Fatal(err)
	}
	if got := c.TokenFile(c.Switches[0].Name); got != "/run/token" || c.TokenFile("other") != "" {
		t.Errorf("token file %q", got)
	}
	// None is stored unless set, so nodes of earlier releases can read the switch.
	if stored := fmt.Sprint(setting.Options(&c.Switches[0])); strings.Contains(stored, "token") || strings.Contains(stored, "call_audit_rate") || strings.Contains(stored, "hot_standby") {
		t.Errorf("stored settings: %s", stored)
	}
}

func TestBroadWorksConflicts(t *testing.T) {
	for want, text := range map[string]string{
		"are both set":  fmt.Sprintf(broadworksWith, "token_file = \"a\"\npassword_file = \"b\"", ""),
		"already names": fmt.Sprintf(broadworksWith, "", "dn \"1\" { user_id = \"a@d\" }\ndn \"2\" { user_id = \"a@d\" }"),
	} {
		if _, err := Parse("x.hcl", withSwitch(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
