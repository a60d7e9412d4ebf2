package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/ami"
)

// maxStrays bounds the endpoints that status names.
const maxStrays = 20

// softphonePrefix precedes the extension in FreePBX's name for its softphone, which may present that name.
const softphonePrefix = "99"

// advice finds the settings that the switch lacks. Only found may be read without the event lock.
type advice struct {
	strays map[string]string // the DN for which each endpoint takes calls without being its alias
	found  atomic.Pointer[[]driver.Advice]
}

// newChannel notes a phone that is called under another name than its DN's. A dialled channel starts with
// its endpoint's caller ID and context. Another tenant's phone has the number too, but not the context.
func (a *advice) newChannel(names callgraph.Directory, m *ami.Message) {
	dialled := m.Get("ChannelStateDesc") == "Down" && m.Get("Linkedid") != m.Get("Uniqueid")
	if !dialled || m.Get("Context") != names.Context || len(a.strays) >= maxStrays {
		return
	}
	endpoint, dn := endpointOf(m.Get("Channel")), names.DN(m.Get("CallerIDNum"))
	if number, ok := strings.CutPrefix(endpoint, softphonePrefix); ok && dn == "" {
		dn = names.DN(number)
	}
	if endpoint == "" || dn == "" {
		return
	}
	if names.DN(endpoint) == "" && names.Kind(dn) == fsmpb.DeviceKind_STATION {
		if a.strays == nil {
			a.strays = make(map[string]string)
		}
		a.strays[strings.Clone(endpoint)] = dn
	}
}

// check brings the advice up to the configuration.
func (a *advice) check(p *pbxModel) {
	var found []driver.Advice
	maps.DeleteFunc(a.strays, func(endpoint, dn string) bool { return p.DN(endpoint) != "" || p.DN(dn) == "" })
	for _, endpoint := range slices.Sorted(maps.Keys(a.strays)) {
		found = append(found, driver.Advice{
			Name: finding.AliasMissing.Name, Text: fmt.Sprintf("sends calls for DN %s to endpoint %s, which is not its alias", a.strays[endpoint], endpoint),
			Remedy: fmt.Sprintf("add %q to the aliases of DN %s, then run linkctl apply", endpoint, a.strays[endpoint]),
		})
	}
	if p.Follows() && len(p.Scope.PublicNumbers()) == 0 {
		p.lastSign = tenantSign{} // the configuration may have changed without an event
		if sign := p.SharedBecause(); sign != "" {
			found = append(found, driver.Advice{
				Name: finding.PublicNumbersMissing.Name, Text: "has no records of callers who reach no DN, because " + sign,
				Remedy: "list the numbers that its callers dial in public_numbers, then run linkctl apply",
			})
		}
	}
	a.found.Store(&found)
}

// Advice implements driver.Capabilities.Advice.
func (c *Conn) Advice() []driver.Advice {
	var all []driver.Advice
	for _, found := range []*[]driver.Advice{c.advice.found.Load(), c.survey.found.Load()} {
		if found != nil {
			all = append(all, *found...)
		}
	}
	return append(all, c.survey.missingDNs.Advice(c.o)...)
}
