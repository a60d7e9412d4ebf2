package asterisk

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

func eventWith(name string, headers ...string) *ami.Message {
	return &ami.Message{Headers: ami.NewAction("", append([]string{"Event", name}, headers...)...).Headers}
}

// adviceAfter changes and reloads Asterisk, and returns the link's advice.
func (s *shop) adviceAfter(change func()) (text string) {
	s.locked(change)
	s.play(eventWith("Reload", "Module", "res_pjsip.so"))
	time.Sleep(5 * time.Second)
	for _, x := range s.conn.Advice() {
		text += x.Name + ": " + x.Text + "\n"
	}
	return text
}

func TestAdviceFollowsAsterisksSetup(t *testing.T) {
	inShop(t, false, func(s *shop) {
		for _, endpoint := range []string{"9001", "9002"} {
			s.play(eventWith("DeviceStateChange", "Device", "PJSIP/"+endpoint, "State", "NOT_INUSE"))
		}
		for want, change := range map[string]func(){
			"has no dialplan context from-internal":   func() { s.dialplan = "0" },
			"has not loaded func_dialplan":            func() { s.dialplan = "" },
			"has not loaded func_pjsip_endpoint":      func() { clear(s.contexts) },
			"has phones in another: 1002 in inside\n": func() { s.contexts["1002"] = "inside" },
			"that are not DNs: 9001\n":                func() { s.contexts["9001"] = "from-internal" },
		} {
			got := s.adviceAfter(func() { s.dialplan, s.contexts = "1", map[string]string{"1001": "from-internal", "9002": "carrier"} })
			if got != "" {
				t.Errorf("advice for a correct set-up: %s", got)
			}
			got = s.adviceAfter(change)
			if !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
				t.Errorf("advice %q, want only %q", got, want)
			}
		}
		lookups := s.count("Getvar")
		time.Sleep(time.Minute)
		if more := s.count("Getvar") - lookups; more > 0 {
			t.Errorf("%d lookups without a reload", more)
		}
	})
}
