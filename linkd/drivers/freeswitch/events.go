package freeswitch

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/esl"
)

// applications are those whose start the model reads.
var applications = []string{"bridge", "att_xfer", "three_way", "intercept", "voicemail"}

// interests are the events that the model needs. Each costs memory in the server while a node is slow.
var interests = []esl.Interest{
	{Name: "CHANNEL_CREATE"}, {Name: "CHANNEL_PROGRESS"}, {Name: "CHANNEL_PROGRESS_MEDIA"}, {Name: "CHANNEL_ANSWER"},
	{Name: "CHANNEL_BRIDGE"}, {Name: "CHANNEL_HOLD"}, {Name: "CHANNEL_UNHOLD"}, {Name: "CHANNEL_HANGUP"},
	{Name: "CHANNEL_EXECUTE", Header: "Application", Values: applications},
	mailboxSteps, mailboxEnds, musicStarts, musicEnds, heldBridgeEnds,
	{Name: "CHANNEL_EXECUTE_COMPLETE", Header: "Application", Values: []string{"att_xfer"}},
	{Name: "BACKGROUND_JOB", Header: "Job-Command", Values: []string{"originate"}},
	{Name: "conference::maintenance", Header: "Action", Values: []string{"add-member", "del-member"}},
	{Name: "callcenter::info"}, {Name: "valet_parking::info"}, {Name: "sofia::register"}, {Name: "sofia::unregister"}, {Name: "sofia::expire"},
}

const (
	variable    = "variable_"
	channelID   = "Unique-ID"
	destination = "Caller-Destination-Number"
	// requestedTo is the destination of a call that FreeSWITCH makes for a client.
	requestedTo = "holdline_to"
	// requestedBy identifies that request. origination_uuid cannot: only one of a user's phones would ring.
	requestedBy = "holdline_job"
	// clearedByClient marks a channel that a client clears, because uuid_kill leaves no mark.
	clearedByClient = "holdline_cleared"
	// transfersTo marks a channel whose call a client transfers, because uuid_transfer leaves no mark.
	transfersTo = "holdline_transfer"
)

// headers are all that the driver keeps of an event, besides the attached data.
var headers = slices.Concat([]string{nextState, scoped + marksMusic, scoped + heldBy}, strings.Fields(`Unique-ID Channel-Name Channel-Call-State Channel-Presence-ID Call-Direction Answer-State Hangup-Cause
	Caller-Caller-ID-Number Caller-Caller-ID-Name Caller-Orig-Caller-ID-Number Caller-Orig-Caller-ID-Name Caller-Destination-Number Caller-Context
	Caller-Privacy-Hide-Number Caller-Privacy-Hide-Name Caller-Channel-Answered-Time Bridge-A-Unique-ID Bridge-B-Unique-ID
	Caller-Channel-Bridged-Time Application Application-Data Job-UUID Job-Command Action Conference-Name Conference-Unique-ID Valet-Extension Bridge-To-UUID
	CC-Action CC-Queue CC-Agent CC-Agent-Status CC-Agent-State CC-Agent-Contact CC-Agent-Bridged CC-Member-Session-UUID CC-Cause CC-Hangup-Cause CC-Cancel-Reason
	from-user from-host user host call-id`), variables(requestedTo, requestedBy, transfersTo, movePending, clearedByClient, mailboxAction, mailboxID,
	redirects, holds, consultsBy, confers, joins, replaces,
	`domain_name requested_domain_name user_name sip_authorized sip_call_id
	dialed_user dialed_domain sip_gateway_name sip_req_user sip_term_status sip_hangup_disposition originator ent_originate_aleg_uuid
	other_loopback_leg_uuid group_confirm_key endpoint_disposition originate_disposition transfer_destination transfer_disposition transfer_to refer_uuid
	att_xfer_kill_uuid soft_holding_uuid bridge_uuid last_bridge_hangup_cause current_application current_application_data
	recovered cc_member_session_uuid cc_queue cc_agent cc_agent_type cc_side transfer_history loopback_hangup_cause park_after_bridge`))

func variables(names ...string) (list []string) {
	for name := range strings.FieldsSeq(strings.Join(names, " ")) {
		list = append(list, variable+name)
	}
	return list
}

// tenant is the configuration that events are read against.
type tenant struct {
	names           callgraph.Directory
	domain, context string
	state           driver.State
}

// wholeGraph is the scope of a graph that has only its tenant's channels.
type wholeGraph struct{ callgraph.Scope }

func (wholeGraph) PublicNumbers() []string  { return nil }
func (wholeGraph) ServerSharedWith() string { return "" }

func newTenant(state driver.State, own *Settings) *tenant {
	t := &tenant{domain: own.Domain, context: own.Context, names: callgraph.NewDirectory(state, callgraph.Dialect{
		Parse: parseName, IsEndpoint: func(string) bool { return true }, Compare: strings.Compare, Predates: func(_, _ string) bool { return false },
		Namespace: "urn:holdline:freeswitch", ListsHolds: true, ListsRegistered: true,
	})}
	t.state = state
	t.names.Owner, t.names.Neighbours = t.ownerOf, callgraph.NewNeighbours(state, contextOf)
	t.names.Variables, t.names.Scope = own.Variables.Items(), wholeGraph{t.state}
	return t
}

// isNamedBy reports whether an event's channel shows the tenant: by its user, by the domain that the dialplan
// has given it, or else by its context or the number that it has called.
func (t *tenant) isNamedBy(e esl.Event) bool {
	if _, domain := userOf(e); domain == t.domain || e[variable+"dialed_domain"] == t.domain {
		return true
	}
	if domain := e[variable+"domain_name"]; domain != "" || isOutbound(e) {
		return domain == t.domain
	}
	if e["Caller-Context"] != t.context {
		for _, numbers := range t.state.PublicNumbers() {
			if setting.HasNumber(numbers, dialled(e)) {
				return true
			}
		}
	}
	return e["Caller-Context"] == t.context
}

// queue returns the tenant's name for a queue, and whether the queue is its own.
func (t *tenant) queue(name string) (string, bool) {
	short, of, _ := strings.Cut(name, "@")
	own := of == t.domain || of == t.context
	if dn := t.names.DN(name); dn != "" {
		return name, own || t.names.Kind(dn) == fsmpb.DeviceKind_ACD
	} else if own {
		return short, true
	}
	return name, false
}

func isOutbound(e esl.Event) bool { return e["Call-Direction"] == "outbound" }
func hasEnded(e esl.Event) bool   { return e["Answer-State"] == "hangup" }

func isAnswered(e esl.Event) bool {
	return e["Answer-State"] == "answered" || cmp.Or(e["Caller-Channel-Answered-Time"], "0") != "0"
}

// diallerOf returns the ID of the channel that has called an event's; empty if there is none.
func diallerOf(e esl.Event) string {
	if !isOutbound(e) {
		return ""
	}
	return cmp.Or(e[variable+"originator"], e[variable+"ent_originate_aleg_uuid"], e[variable+"cc_member_session_uuid"])
}

// dialled returns the number that an inbound channel has called, before the dialplan changed it.
func dialled(e esl.Event) string {
	if number := e[variable+"sip_req_user"]; callgraph.IsNumber(number) {
		return number
	}
	return e[destination]
}

// userOf returns the phone of an event's channel; empty for a trunk or a loopback. A caller that has not
// authenticated can claim any name. A channel's dialed_user changes when it dials itself.
func userOf(e esl.Event) (user, domain string) {
	switch user, domain, _ = strings.Cut(e["Channel-Presence-ID"], "@"); {
	case isLoopback(e), e[variable+"sip_gateway_name"] != "" && isOutbound(e):
	case !isOutbound(e) && e[variable+"sip_authorized"] == "true":
		return e[variable+"user_name"], cmp.Or(e[variable+"requested_domain_name"], e[variable+"domain_name"])
	case !isOutbound(e):
	case domain != "":
		return user, domain
	default:
		return e[variable+"dialed_user"], e[variable+"dialed_domain"]
	}
	return "", ""
}

func isLoopback(e esl.Event) bool { return strings.HasPrefix(e["Channel-Name"], "loopback/") }

// external is the endpoint of every party outside the tenant, and the device of one without a number.
const external = "external"

// sighting describes an event's channel. A checkpoint keeps only its name, so that is made for parseName.
func (t *tenant) sighting(e esl.Event) callgraph.Sighting {
	s, endpoint := callgraph.Sighting{ID: e[channelID], Phase: "Down", Origin: t.originOf(e)}, external
	if isOutbound(e) { // its caller ID is the caller's
		s.Number, _, _ = strings.Cut(e["Channel-Name"][strings.LastIndexByte(e["Channel-Name"], '/')+1:], "@")
	} else {
		s.Phase, s.Number, s.CallerName = callgraph.PhaseCalling, callerID(e, "Number"), callerName(e)
	}
	switch user, domain := userOf(e); {
	case isLoopback(e):
		s.Name = "loopback/" + e["Call-Direction"]
		return s
	case user == "":
	case domain != t.domain:
		s.Number = user + "@" + domain
		endpoint = s.Number
	case callgraph.IsNumber(user) || isOutbound(e):
		endpoint, s.Number = user, user
	default: // it may be a trunk that authenticates
		endpoint = user
	}
	s.Name = partyName(cmp.Or(e[variable+requestedBy], s.ID), endpoint) // see Graph.Fork
	return s
}

// callerID returns the Number or Name of an event's caller. A bridge replaces the present ones.
func callerID(e esl.Event, part string) string {
	return cmp.Or(e["Caller-Orig-Caller-ID-"+part], e["Caller-Caller-ID-"+part])
}

func callerName(e esl.Event) string {
	if e["Caller-Privacy-Hide-Name"] == "true" {
		return ""
	}
	return callerID(e, "Name")
}

func withholds(e esl.Event) bool { return e["Caller-Privacy-Hide-Number"] == "true" }

func partyName(id, endpoint string) string {
	return "-" + strings.ReplaceAll(id[max(0, len(id)-8):], "/", "") + "/" + endpoint
}

func parseName(name string) callgraph.NameParts {
	suffix, endpoint, _ := strings.Cut(name, "/")
	if suffix == "loopback" {
		return callgraph.NameParts{SecondHalf: endpoint == "inbound"}
	}
	return callgraph.NameParts{Endpoint: endpoint, DialString: endpoint, Suffix: suffix}
}
