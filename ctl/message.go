package ctl

import (
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// jsonKeys are what the API's messages have in JSON, in this order. They are the
// fields' names; a time is without its _ms.
var jsonKeys = map[protoreflect.Name]string{
	"StatusResponse": "leader leader_address ready not_ready version level calls sessions monitors intents members switches edge_health streams clients service awaited_clients",
	"Verdict":        "condition headline cause client_obstacle attached_clients unseen_clients protected recent_gaps obstacles settled",
	"ClientStatus":   "name configured kind state node listener proxied site",
	"Member": "id site state state_since voter since error applied last_index behind hash hash_index version boot_id address api_address " +
		"http_address leader term unreached edge lag_ms",
	"Unreached":    "id address error",
	"Finding":      "name object health node text todo edge client lost_site",
	"AlarmInfo":    "id name object health text todo raised cleared",
	"SwitchStatus": "name protocol status reason since link epoch node devices monitored unverified calls unheard peripheral_id standby covered servers trial",
	"ServerStatus": "link address priority state since calls same_as",
	"LinkInfo": "name switch node address priority state system_status since epoch last_error monitors in_flight facts " +
		"requests round_trip_us mismatches losses failed via silent_ms standby covered site login_error matched differed missing difference difference_at",
	"Survival":     "survives text losses",
	"Loss":         "kind name survived quorum switches devices remedy clients without_login edges",
	"FailoverInfo": "node term kind began steps gaps",
	"PastFailover": "node term kind began previous pause_us gaps",
	"GapInfo":      "switch from to devices cause detail local",
	"FailoverGap":  "switch devices",
	"FailoverStep": "step switch after_us",
	"CallInfo": "id switch parties calling called began changed verified late linked_to linkage names correlator " +
		"user_data variables version",
	"VariableInfo": "name value",
	"PartyInfo":    "device state since",
	"CallName":     "link call",
	"DeviceInfo": "switch id kind provisioned aliases service_from site default_route owner_clients further_routes dialled_as user_id service out_because owner signed_on agents " +
		"dnd forwarding calls monitors monitored verified refused silent display_name wrap_up",
	"AgentInfo":    "agent group state pending reason",
	"ForwardInfo":  "type on destination",
	"SignOnInfo":   "by site ends",
	"SiteInfo":     "name nodes cut_off switches dns out_of_service calls links",
	"DeviceResult": "id result error",
	"SessionInfo": "id switch identity name seat edition explicit attached node peer delivered behind resumed monitors opened " +
		"ends node_unreachable",
	"ClientInfo":     "name configured kind state node peer connections lag seen rejected rejection tokens",
	"ServiceUse":     "client switch service sent rejected altered errors dropped",
	"MonitorInfo":    "xref session client switch device call type filter state claimed upstream",
	"IntentInfo":     "id session switch service device term due sent overdue",
	"ActionInfo":     "id time who from node what outcome",
	"SetupChange":    "action what how",
	"TokenInfo":      "name role state made ends",
	"ResyncProgress": "switch total done cleared found unsynced finished error unheard",
	"TraceMessage":   "time node switch link client peer sent standby name answers call switch_call device text fields",
	"TraceField":     "name value",
	"EndedCall": "id switch began answered ended calling called queue agent devices direction outcome answered_by hung_up_by calling_name " +
		"cause wait_ms talk_ms hold_ms gap how into names",
	"NodeLogLevel": "node level file until error",
	"WatchEvent": "position time switch kind event call device cause text calling called last_redirection new_destination parties agent group " +
		"reconstructed cursor_too_old record",
	"EventParty":    "device state",
	"HistoryGap":    "switch reason from to",
	"RestoredToken": "name action note",
}

// objectOf is a message as it stands in JSON. nil is one without any value.
func objectOf(of proto.Message) object { return objectOfMessage(of.ProtoReflect()) }

// column is a member of a message's JSON.
type column struct {
	key    string
	field  protoreflect.FieldDescriptor
	isTime bool
}

// layouts caches columnsOf, because a list can have 100,000 rows.
var layouts sync.Map // protoreflect.MessageDescriptor → []column

func columnsOf(m protoreflect.MessageDescriptor) (all []column) {
	if known, ok := layouts.Load(m); ok {
		return known.([]column)
	}
	for key := range strings.FieldsSeq(jsonKeys[m.Name()]) {
		c := column{key: key, field: m.Fields().ByName(protoreflect.Name(key))}
		if c.field == nil {
			c.field, c.isTime = m.Fields().ByName(protoreflect.Name(key+"_ms")), true
		}
		all = append(all, c)
	}
	layouts.Store(m, all)
	return all
}

func objectOfMessage(m protoreflect.Message) object {
	columns := columnsOf(m.Descriptor())
	o := make(object, len(columns))
	for i, c := range columns {
		if c.isTime {
			o[i] = pair{c.key, when(m.Get(c.field).Int())}
		} else {
			o[i] = pair{c.key, jsonValue(c.field, m.Get(c.field))}
		}
	}
	return o
}

func jsonValue(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch {
	case f.IsList():
		all := make([]any, v.List().Len())
		for i := range all {
			all[i] = v.List().Get(i).Interface()
			if f.Message() != nil {
				all[i] = objectOfMessage(v.List().Get(i).Message())
			}
		}
		return all
	case f.Kind() == protoreflect.BytesKind:
		return list(v.Bytes())
	}
	return v.Interface()
}

// objectsOf are messages as they stand in JSON, never null.
func objectsOf[M proto.Message](all []M) []object {
	return each(all, func(m M) object { return objectOf(m) })
}

// reply is an answer that has a form of its own.
type reply struct {
	object
	screen func(*screen)
}

func (r reply) text(s *screen) { r.screen(s) }

// listing is an answer that is one table, or shows each row in full.
type listing[M proto.Message] struct {
	applied applied
	name    string // of the rows, in JSON
	rows    []M
	paged   bool // whether rows may be left out, which more tells
	more    bool

	emptyBecause *string // the node's reason for an empty list; nil: this listing has none

	titles string
	row    func(m M, now when) []string
	full   func(s *screen, m M, now when) // instead of the table
	note   func(s *screen)                // follows the rows; may be nil
	none   error                          // if there is no row; nil: an empty table will do
}

// MarshalJSON writes applied, the rows and more.
func (v *listing[M]) MarshalJSON() ([]byte, error) {
	o := object{{"applied", v.applied}, {v.name, objectsOf(v.rows)}}
	if v.paged {
		o = append(o, pair{"more", v.more})
	}
	if v.emptyBecause != nil {
		o = append(o, pair{"empty_because", *v.emptyBecause})
	}
	return o.MarshalJSON()
}

func (v *listing[M]) text(s *screen) {
	if v.full == nil {
		s.table(v.titles, each(v.rows, func(m M) []string { return v.row(m, v.applied.now) }))
	} else {
		for i, m := range v.rows {
			if i > 0 {
				s.gap()
			}
			v.full(s, m, v.applied.now)
		}
	}
	if v.note != nil && len(v.rows) > 0 {
		v.note(s)
	}
	v.applied.footnote(s)
}
