package asterisk

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// The active link compares Asterisk's modules, contexts, phones and queues with the configuration, for status.
// No fact and no request depends on the results.

const (
	// surveyLife is how long Asterisk's responses are reused. "dialplan reload" and realtime send no event.
	surveyLife = 10 * time.Minute
	// lookupPause separates the lookups of endpoints, so that they delay no request.
	lookupPause = 10 * time.Millisecond
)

// survey has the results. Its fields are safe for concurrent use.
type survey struct {
	outdated   atomic.Bool // a module has been loaded, reloaded or unloaded
	found      atomic.Pointer[[]driver.Advice]
	missingDNs softswitch.MissingDNs
}

// surveyed are Asterisk's responses.
type surveyed struct {
	at           time.Time
	modules      []inventory.Module // that are missing, except for inventory.EndpointModule
	lacksContext bool               // the switch's context does not exist
	contexts     map[string]string  // by PJSIP endpoint; empty: the lookup has failed
	wrapUps      wrapUpCheck
}

// census has the names of a model that a survey needs.
type census struct {
	size     int                    // the number of endpoints and members
	stations []string               // the PJSIP endpoints of the switch's stations
	others   []string               // the numeric PJSIP endpoints that are no switch's
	devices  softswitch.DeviceNames // the tenant's queues, and the phones of their members
}

// surveySetup runs until the connection ends.
func (c *Conn) surveySetup() {
	var known surveyed
	var names census
	for c.Sleep(softswitch.SurveyPause(names.size)) {
		isActive := false
		c.WithEventLock(func() {
			isActive = c.Sink != nil
			if isActive {
				names = c.takeCensus()
			}
		})
		if !isActive {
			continue
		}
		if err := c.update(&known, names); err != nil {
			return
		}
		if err := c.checkWrapUps(&known.wrapUps); err != nil {
			return
		}
		c.survey.found.Store(new(append(known.advice(c.own, names), c.wrapUpAdvice(known.wrapUps)...)))
		names.devices.Others = append(names.devices.Others, c.newPhones(known, names)...)
		c.survey.missingDNs.Set(c.o, names.devices)
	}
}

// takeCensus must be called with the event lock held.
func (c *Conn) takeCensus() census {
	p := c.Model
	n := census{size: len(p.DialStrings) + len(p.Members), stations: c.stationEndpoints()}
	isNew := func(name string) bool {
		return callgraph.IsNumber(name) && softswitch.ProvisionedDN(c.o, name) == "" && p.Owner(name) != callgraph.ForeignSide
	}
	for endpoint, dialString := range p.DialStrings {
		if pjsipEndpoint(dialString) != "" && isNew(endpoint) {
			n.others = append(n.others, endpoint)
		}
	}
	isOnlyTenant := p.SharedBecause() == ""
	if isOnlyTenant {
		n.devices.Others = p.QueueNames()
	}
	for key, device := range p.Members {
		hasPhone := p.DialStrings[device] != "" || pjsipEndpoint(key.Interface) == device
		switch {
		case !hasPhone:
		case p.DN(key.Queue) != "" && p.DN(device) == "" && p.Owner(device) != callgraph.ForeignSide:
			n.devices.Agents = append(n.devices.Agents, device)
		case isOnlyTenant:
			n.devices.Others = append(n.devices.Others, device)
		}
	}
	return n
}

// stationEndpoints returns the PJSIP endpoints of the stations. The caller must hold the event lock.
func (c *Conn) stationEndpoints() (endpoints []string) {
	p := c.Model
	for endpoint, dialString := range p.DialStrings {
		dn := softswitch.ProvisionedDN(c.o, endpoint)
		if dn != "" && p.Kind(dn) == fsmpb.DeviceKind_STATION && pjsipEndpoint(dialString) != "" {
			endpoints = append(endpoints, endpoint)
		}
	}
	v, sw := c.o.State.Cluster()
	if len(p.DialStrings) > 0 || v == nil {
		return endpoints
	}
	for d := range v.Devices(sw) { // Asterisk lists no endpoints without res_manager_devicestate
		if d.Provisioned && d.Kind == fsmpb.DeviceKind_STATION {
			endpoints = append(endpoints, p.Names(d.Id)...)
		}
	}
	return endpoints
}

// update requests the responses that are missing or outdated. It fails only when the connection ends.
func (c *Conn) update(known *surveyed, names census) error {
	get := getter(func(_, name string) (string, error) { return inventory.Requester(c.request).Get(name) })
	isOutdated := c.survey.outdated.Swap(false)
	if isOutdated { // a reload may have changed queues.conf
		known.wrapUps = wrapUpCheck{}
	}
	if isOutdated || time.Since(known.at) > surveyLife {
		modules, err := inventory.MissingModules(c.request)
		if err != nil {
			return err
		}
		exists, err := get("", "DIALPLAN_EXISTS("+c.own.Context+")")
		if err != nil {
			return err
		}
		*known = surveyed{at: time.Now(), modules: modules, lacksContext: exists == "0", contexts: make(map[string]string), wrapUps: known.wrapUps}
	}
	for _, endpoint := range slices.Concat(names.stations, names.others) {
		if _, isKnown := known.contexts[endpoint]; isKnown {
			continue
		}
		if len(known.contexts) >= maxFailedLookups && known.lookupsFail() {
			break
		}
		context, err := get.endpointContext(endpoint)
		if err != nil {
			return err
		}
		known.contexts[endpoint] = context
		c.Sleep(lookupPause)
	}
	return nil
}

// maxFailedLookups bounds the lookups without func_pjsip_endpoint, for each of which Asterisk logs an error.
const maxFailedLookups = 20

// lookupsFail reports whether endpoints have been looked up, and none had a context.
func (s surveyed) lookupsFail() bool {
	for _, context := range s.contexts {
		if context != "" {
			return false
		}
	}
	return len(s.contexts) > 0
}

// request is an inventory.Requester. Its actions do not count in the link's metrics.
func (c *Conn) request(a ami.Action) (*ami.Message, error) {
	var response *ami.Message
	done := make(chan error, 1)
	err := c.send(a, func(answer ami.Answer, err error) {
		response = answer.Response
		done <- err
	})
	if err != nil {
		return nil, err
	}
	select {
	case err = <-done:
		return response, err
	case <-c.Done():
		return nil, ami.ErrClosed
	}
}

// newPhones returns the endpoints without a DN that a discovery takes for the switch's own by their contexts.
func (c *Conn) newPhones(known surveyed, names census) []string {
	if len(names.others) == 0 {
		return nil
	}
	rules := newOwnership(c.o, c.own, nil)
	rules.contexts = known.contexts
	use := rules.contextUse(nil)
	return slices.DeleteFunc(slices.Clone(names.others), func(endpoint string) bool {
		_, isOwn := rules.judgePhone(endpoint, "", use)
		return !isOwn
	})
}

func (s surveyed) advice(own *Settings, names census) (found []driver.Advice) {
	modules := slices.Clone(s.modules)
	if s.lookupsFail() {
		modules = append(modules, inventory.EndpointModule)
	}
	for _, m := range modules {
		found = append(found, driver.Advice{Name: finding.ModuleMissing.Name, Text: m.Problem(), Remedy: m.Remedy()})
	}
	if s.lacksContext {
		found = append(found, driver.Advice{
			Name: finding.ContextMissing.Name, Text: fmt.Sprintf("has no dialplan context %s, so requests that dial in it fail", own.Context),
			Remedy: "set context to that of the phones, which linkd probe names, then run linkctl apply",
		})
	}
	var elsewhere []string
	for _, endpoint := range names.stations {
		if context := s.contexts[endpoint]; context != "" && context != own.Context {
			elsewhere = append(elsewhere, endpoint+" in "+context)
		}
	}
	if len(elsewhere) > 0 && !own.PhoneContexts {
		found = append(found, driver.Advice{
			Name: finding.ContextDiffers.Name, Text: fmt.Sprintf("dials requests in context %s, but has phones in another: %s", own.Context, softswitch.SomeOf(elsewhere)),
			Remedy: "set phone_contexts = true, then run linkctl apply",
		})
	}
	return found
}
