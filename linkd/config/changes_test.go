package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

func shared(t *testing.T, text string) *Shared {
	t.Helper()
	s, err := ParseShared("x.hcl", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func sharedPBX(settings, link, dns string) string {
	return fmt.Sprintf("switch \"pbx\" {\n%s\n  link \"a\" {\n    address = \"h:1\"\n    %s\n  }\n%s\n}\n", settings, link, dns)
}

func TestChanges(t *testing.T) {
	const thousand = "  dn_range {\n    from = \"1000\"\n    to = \"1999\"\n  }\n"
	now := shared(t, sharedPBX("", "", thousand)+"client \"ts\" { addresses = [\"10.0.0.1\"] }\nlimits { sessions = 5 }\n")
	for _, c := range []struct{ name, to, want string }{
		{"nothing is said", "", ""},
		{"the same", sharedPBX("", "", thousand), ""},
		{"a whole file of a node's", small + sharedPBX("", "", thousand), ""},
		{"DNs are not spoken of", sharedPBX("", "", ""), ""},
		{"settings", sharedPBX(`standby = "warm"`, "priority = 5", ""), `change switch "pbx": standby "hot" -> "warm"
change switch "pbx" link "a": priority 1 -> 5`},
		{"another switch in its place", `switch "new" {
  linger = "0"
  link "n" { address = "h:2" }
}`, `add switch "new": linger "0"
add switch "new" link "n": address "h:2"
remove switch "pbx"`},
		{"DNs", sharedPBX("", "", "  dn_range {\n    from = \"1100\"\n    to = \"2001\"\n  }\n  dn \"1500\" { kind = \"acd\" }\n  dn \"x\" { aliases = [\"y\"] }"), `add switch "pbx" dn x: aliases ["y"]
remove switch "pbx" dn 1000 to 1099 (100)
change switch "pbx" dn 1500: kind "station" -> "acd"
add switch "pbx" dn 2000 to 2001 (2)`},
		{"clients and limits", "client \"ts\" { addresses = [\"10.0.0.2\"] }\nlimits {}\ntimers { request = \"1m\" }", `change client "ts": addresses ["10.0.0.1"] -> ["10.0.0.2"]
change limits: sessions 5 -> 4000
change timers: request "10s" -> "1m"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, d := range now.Changes(shared(t, c.to).Over(now)) {
				got = append(got, strings.TrimSuffix(d.Action+" "+d.What+": "+d.How, ": "))
			}
			if text := strings.Join(got, "\n"); text != c.want {
				t.Errorf("got\n%s\nwant\n%s", text, c.want)
			}
		})
	}
}

func TestNumbers(t *testing.T) {
	const dns = `  dn "1005" { site = "east" }
  dn "1" { aliases = ["one"] }
  dn_range {
    from = "1000"
    to   = "1009"
  }
  dn_range {
    from = "010"
    to   = "012"
  }
`
	s := shared(t, sharedPBX("", "", dns))
	sw := &s.Switches[0]
	all := sw.Numbers()
	sw.SetNumbers(slices.Collect(maps.Values(all)))
	if len(all) != 14 || len(sw.Ranges) != 3 || len(sw.DNs) != 2 {
		t.Errorf("%d numbers, ranges %v, DNs %v", len(all), sw.Ranges, sw.DNs)
	}
	again := shared(t, string(s.Write()))
	if len(s.Changes(again)) > 0 {
		t.Errorf("another order makes a difference: %v", s.Changes(again))
	}
}
