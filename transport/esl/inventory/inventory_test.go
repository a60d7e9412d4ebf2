package inventory

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/esl"
)

func TestTenantIsSelectedByDomain(t *testing.T) {
	l := lists{
		users:         []esl.Row{{"userid": "101", "domain": "acme.test", "context": "default"}, {"userid": "brian", "domain": "acme.test"}},
		registrations: []esl.Registration{{User: "102", Domain: "acme.test"}, {User: "102", Domain: "acme.test"}},
		Agents:        []esl.Row{{"contact": "{a=b}user/103@acme.test"}, {"contact": "user/104@beta.test"}},
		Queues:        []esl.Row{{"name": "600@acme.test"}, {"name": "support@default"}, {"name": "601@beta.test"}},
	}
	describe := func(domain string) string {
		tenant, err := l.tenant(Options{Domain: domain})
		if err != nil {
			return err.Error()
		}
		return fmt.Sprintln(tenant.Domain, tenant.Context, tenant.Stations, tenant.Registered, tenant.Queues, tenant.Empty() != nil)
	}
	const acme = "acme.test default [101 102 103] [102] [600 support] false\n"
	if got := describe(""); got != acme {
		t.Errorf("the only domain: %s", got)
	}
	l.registrations = append(l.registrations, esl.Registration{User: "101", Domain: "beta.test"})
	for domain, want := range map[string]string{"acme.test": acme, "beta.test": "beta.test beta.test [101 104] [101] [601] false\n", "typo": "typo typo [] [] [] true\n"} {
		if got := describe(domain); got != want {
			t.Errorf("%s: %s", domain, got)
		}
	}
	if _, err := l.tenant(Options{}); !errors.Is(err, ErrDomain) || !strings.Contains(err.Error(), "acme.test, beta.test") {
		t.Errorf("two domains: %v", err)
	}
}

func TestFusionPBXDomainIsFoundByItsAgents(t *testing.T) {
	l := lists{fusionPBX: true, Agents: []esl.Row{{"contact": "{call_timeout=20}user/103@acme.test"}}}
	tenant, err := l.tenant(Options{})
	if err != nil || !tenant.FusionPBX || tenant.Context != "acme.test" {
		t.Errorf("got %+v, %v; want FusionPBX with the context acme.test", tenant, err)
	}
}
