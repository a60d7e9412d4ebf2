package asterisk

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// Asterisk's names and IDs of channels.

// asterisk returns Asterisk's dialect.
func asterisk() callgraph.Dialect {
	return callgraph.Dialect{
		Parse: parseName, IsEndpoint: isEndpoint, Compare: byAge, Predates: predates, Namespace: "urn:holdline:asterisk",
		HangupOvertakesExit: true,
	}
}

// directoryOf returns the directory of a switch.
func directoryOf(state driver.State, own *Settings) callgraph.Directory {
	d := callgraph.NewDirectory(state, asterisk())
	d.Context, d.Variables, d.AgentIDs = own.Context, own.Variables.Items(), own.AgentIDs
	d.Neighbours = callgraph.NewNeighbours(state, contextOf)
	d.Owner = d.Neighbours.OfName
	d.QueueWrapUp = wrapUpTimes(state)
	return d
}

// contextOf reads only Settings.Context, because each tenant reads that of every other.
func contextOf(settings []*fsmpb.Option) string {
	return setting.Of[struct {
		Context string `option:"ami_context" default:"from-internal"`
	}](settings).Context
}

func parseName(name string) callgraph.NameParts {
	dialString, _ := split(name)
	return callgraph.NameParts{
		Endpoint: endpointOf(name), DialString: dialString, Suffix: name[len(dialString):], SecondHalf: strings.HasSuffix(name, ";2"),
		Helper: endpointOf(name) == "" && !strings.HasPrefix(name, "Local/"),
	}
}

// inner are the technologies of channels that Asterisk makes for itself.
var inner = []string{"Local", "AsyncGoto", "Surrogate", "Parked", "Bridge", "Message", "CBAnn", "CBRec", "Announcer", "Recorder", "Snoop"}

// isEndpoint reports whether a device is a phone or a trunk. Others have a slash too, such as a member's
// pause, Queue:sales_pause_PJSIP/1001.
func isEndpoint(device string) bool {
	tech, _, _ := strings.Cut(device, "/")
	return !strings.Contains(tech, ":") && !slices.Contains(inner, tech)
}

// split splits a channel name, PJSIP/1001-0000004c, into its dial string and its endpoint.
func split(name string) (dialString, endpoint string) {
	dialString = name
	if i := strings.LastIndexByte(name, '-'); i > 0 {
		dialString = name[:i]
	}
	_, endpoint, _ = strings.Cut(dialString, "/")
	return dialString, endpoint
}

// endpointOf returns the endpoint of a channel; empty for Asterisk's internal channels.
func endpointOf(name string) string {
	if tech, _, _ := strings.Cut(name, "/"); slices.Contains(inner, tech) {
		return ""
	}
	_, endpoint := split(name)
	return endpoint
}

// byAge compares two channels' IDs, which are seconds.counter: 5.9 is older than 5.10.
func byAge(a, b string) int {
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}

// predates is byAge for IDs that are both of the form [systemname-]seconds.counter.
func predates(a, b string) bool {
	const stamp = "0123456789."
	return strings.Contains(a, ".") && strings.Contains(b, ".") && strings.TrimRight(a, stamp) == strings.TrimRight(b, stamp) && byAge(a, b) < 0
}

// identifyDialled corrects the device of a dialled channel from its dial string. The caller ID of
// such a channel is only the caller's current extension, or the ID that an Originate presents.
func (p *pbxModel) identifyDialled(c *callgraph.Channel, dialString, number string) {
	tech, _, _ := strings.Cut(c.Name, "/")
	if t, rest, ok := strings.Cut(dialString, "/"); ok && strings.EqualFold(t, tech) {
		dialString = rest
	}
	dialled, uri := dialledNumber(dialString)
	switch {
	case dialString == c.Endpoint && callgraph.IsNumber(c.Endpoint):
		p.DialledPhone(c)
	case dialled == "" || uri && (c.IsPhone() || c.HasPresetNumber()): // the URI is a phone's registered contact
	case callgraph.IsNumber(number) && (strings.HasSuffix(number, dialled) || strings.HasSuffix(dialled, number)):
		p.DialledNumber(c, number) // as the user dialled it, with or without a prefix
	default:
		p.DialledNumber(c, dialled)
	}
}

// dialledNumber finds the number in a dial string without its technology: 5550142@trunk,
// trunk/5550142, g0/5550142 or trunk/sip:5550142@host. It reports whether it came from a URI.
func dialledNumber(dialString string) (number string, uri bool) {
	first, rest, _ := strings.Cut(dialString, "/")
	for _, scheme := range []string{"sip:", "sips:", "tel:"} {
		if after, ok := strings.CutPrefix(rest, scheme); ok {
			rest, uri = after, true
		}
	}
	if user, _, ok := strings.Cut(first, "@"); ok && callgraph.IsNumber(user) && (rest == "" || uri) {
		return user, false
	}
	if end := strings.IndexAny(rest, "@/;?"); end >= 0 {
		rest = rest[:end]
	}
	if !callgraph.IsNumber(rest) {
		return "", false
	}
	return rest, uri
}

// dialString returns the channel to originate for a DN.
func (p *pbxModel) dialString(dn string) string {
	name := p.Endpoint(dn)
	return cmp.Or(p.DialStrings[name], "PJSIP/"+name)
}
