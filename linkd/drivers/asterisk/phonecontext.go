package asterisk

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// A phone's context is its right to dial. It is read from the endpoint for each request: a channel's context
// changes as it runs the dialplan, and a reload can bar a phone at any time.

// errNoContext refuses a request whose phone's rights are unknown.
var errNoContext = softswitch.Refused("operation", "invalidCallingDeviceID", "the context of the DN's endpoint cannot be read: make the endpoint's name the DN or an alias, and load func_pjsip_endpoint")

// dialsAs returns the PJSIP endpoint in whose context a device dials; empty if the switch's context applies.
// c is the device's channel, or nil for a new call. The caller must hold the event lock.
func (r *request) dialsAs(device string, c *callgraph.Channel) string {
	p := r.Model
	device = p.Resolve(device)
	if !r.own.PhoneContexts || !p.isStation(device, c) {
		return ""
	}
	dialString := p.dialString(device)
	if c != nil && p.Resolve(c.Endpoint) == device { // a station can also be reached over a trunk
		dialString, _ = split(c.Name)
	}
	return pjsipEndpoint(dialString)
}

// isStation reports whether a device is a phone, which need not be a DN. c is as for dialsAs.
func (p *pbxModel) isStation(device string, c *callgraph.Channel) bool {
	switch {
	case c != nil && c.Queue == device:
		return false
	case c != nil && c.App == device && p.DialStrings[p.Endpoint(device)] == "": // a menu, and no phone's mailbox
		return false
	case p.DN(device) != "":
		return p.Kind(device) == fsmpb.DeviceKind_STATION
	case c != nil:
		return c.IsPhone() && c.Endpoint == device
	}
	return callgraph.IsNumber(device)
}

// pjsipEndpoint returns the endpoint of a dial string; empty for another technology.
func pjsipEndpoint(dialString string) string {
	tech, endpoint, _ := strings.Cut(dialString, "/")
	if !strings.EqualFold(tech, "PJSIP") {
		return ""
	}
	return endpoint
}

// dialContext returns the context for a result of dialsAs.
func (r *request) dialContext(get getter, endpoint string) (string, error) {
	if endpoint == "" {
		return r.own.Context, nil
	}
	context, err := get.endpointContext(endpoint)
	if err == nil && context == "" {
		return "", errNoContext
	}
	return context, err
}

// endpointContext returns a PJSIP endpoint's context; empty if Asterisk lacks the endpoint or func_pjsip_endpoint.
func (get getter) endpointContext(endpoint string) (string, error) {
	variable := inventory.ContextVariable(endpoint)
	if variable == "" {
		return "", nil
	}
	context, err := get("", variable)
	return strings.Clone(context), err
}

// inContext returns those of a DN's endpoints that may dial in a context.
func (r *request) inContext(endpoints []string, context string) (same []string, err error) {
	if !r.own.PhoneContexts || len(endpoints) < 2 {
		return endpoints, nil
	}
	for _, endpoint := range endpoints {
		own, err := getter(r.get).endpointContext(endpoint)
		if err != nil {
			return nil, err
		}
		if own == context {
			same = append(same, endpoint)
		}
	}
	return same, nil
}
