package eslface

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	// listLag is how far "show channels" is behind the events.
	listLag = 200 * time.Millisecond
	// deadRows is how many destroyed channels stay in it.
	deadRows = 2
)

// pruneList removes the rows of destroyed channels, except the oldest.
func (f *Face) pruneList() {
	dead := 0
	f.listed = slices.DeleteFunc(f.listed, func(x *channel) bool {
		if x.destroyed.IsZero() || f.s.Model.Now.Sub(x.destroyed) < listLag {
			return false
		}
		dead++
		return dead > deadRows
	})
}

func show(rows []map[string]string) string {
	text, _ := json.Marshal(struct { // strings cannot fail
		Count int                 `json:"row_count"`
		Rows  []map[string]string `json:"rows,omitempty"`
	}{len(rows), rows})
	return string(text)
}

func (f *Face) showChannels() string {
	f.pruneList()
	var rows []map[string]string
	for _, x := range f.listed {
		if h := x.headers; f.s.Model.Now.Sub(x.created) >= listLag && !f.recovering {
			rows = append(rows, map[string]string{
				"uuid": x.id, "direction": h["Call-Direction"], "created_epoch": fmt.Sprint(x.created.Unix()), "name": h["Channel-Name"],
				"cid_num": h["Caller-Caller-ID-Number"], "dest": h["Caller-Destination-Number"], "application": h["variable_current_application"],
				"context": h["Caller-Context"], "presence_id": h["Channel-Presence-ID"], "callstate": x.state, "call_uuid": h["Channel-Call-UUID"],
			})
		}
	}
	return show(rows)
}

// channels lists the live channels of all tenants.
func (f *Face) channels() (all []*channel) {
	return slices.DeleteFunc(slices.Clone(f.listed), func(x *channel) bool { return f.recovering || x.answer == "hangup" || !x.destroyed.IsZero() })
}

func (f *Face) channel(id string) *channel {
	for _, x := range f.channels() {
		if x.id == id {
			return x
		}
	}
	return nil
}

func (f *Face) showRegistrations() string {
	var rows []map[string]string
	for _, t := range f.tenants {
		for _, a := range t.agents { // every station has one
			if !t.absent[a.device] {
				rows = append(rows, map[string]string{"reg_user": a.device, "realm": t.domain, "token": "register-" + a.device,
					"url": "sofia/internal/sip:" + a.device + "@192.0.2.2", "expires": fmt.Sprint(t.m.Now.Unix() + 3600)})
			}
		}
	}
	return show(rows)
}

func (f *Face) listRooms() string {
	rooms := []any{}
	for _, x := range f.channels() {
		if r := x.room; r != nil && r.members[0] == x {
			var members []any
			for _, y := range r.members {
				members = append(members, map[string]string{"type": "caller", "uuid": y.id, "caller_id_number": y.headers["Caller-Caller-ID-Number"]})
			}
			rooms = append(rooms, map[string]any{"conference_name": r.name, "member_count": len(members), "conference_uuid": r.id, "members": members})
		}
	}
	text, _ := json.Marshal(rooms) // it has only strings and numbers
	return string(text)
}

// table writes the rows that each tenant adds. Only the columns that a row names have a value, the others 0.
func (f *Face) table(heading string, rows func(t *tenant, add func(cells map[string]string))) string {
	var b strings.Builder
	for _, t := range f.tenants {
		rows(t, func(cells map[string]string) {
			if b.Len() == 0 {
				b.WriteString(heading + "\n")
			}
			columns := strings.Split(heading, "|")
			for i, name := range columns {
				var ok bool
				if columns[i], ok = cells[name]; !ok {
					columns[i] = "0"
				}
			}
			b.WriteString(strings.Join(columns, "|") + "\n")
		})
	}
	return b.String() + "+OK\n"
}

// listAgents lists the agent with a name, or all if it is empty.
func (f *Face) listAgents(name string) string {
	const heading = "name|instance_id|uuid|type|contact|status|state|max_no_answer|wrap_up_time|reject_delay_time|busy_delay_time|no_answer_delay_time|" +
		"last_bridge_start|last_bridge_end|last_offered_call|last_status_change|no_answer_count|calls_answered|talk_time|ready_time|external_calls_count"
	return f.table(heading, func(t *tenant, add func(map[string]string)) {
		for _, a := range t.agents {
			if name != "" && a.name != name {
				continue
			}
			row := map[string]string{"name": a.name, "instance_id": "single_box", "uuid": "", "type": "callback", "status": a.status, "state": f.listedState(a),
				"contact": "{call_timeout=20,domain_name=" + t.domain + "}" + t.dialString(a.device), "ready_time": a.readyTime}
			for _, x := range f.listed {
				if x.agent == a && a.state == inCall && x.destroyed.IsZero() {
					row["uuid"] = x.id
				}
			}
			add(row)
		}
	})
}

// listedState is an agent's state in the database. At its start, mod_callcenter frees every agent.
func (f *Face) listedState(a *agent) string {
	if f.recovering {
		return waiting
	}
	return a.state
}

func (f *Face) listTiers() string {
	return f.table("queue|agent|state|level|position", func(t *tenant, add func(map[string]string)) {
		for _, a := range t.agents {
			for _, dn := range a.queues {
				queue, state := dn+"@"+t.domain, "Ready"
				if f.listedState(a) != waiting {
					if state = "Standby"; a.serves.queue == queue {
						state = map[string]string{receiving: "Offering", inCall: "Active Inbound"}[a.state]
					}
				}
				add(map[string]string{"queue": queue, "agent": a.name, "state": state, "level": "1", "position": "1"})
			}
		}
	})
}

func (f *Face) listQueues() string {
	return f.table("name|strategy|max_wait_time", func(t *tenant, add func(map[string]string)) {
		for _, d := range t.m.Devices {
			if d.Kind == model.Queue {
				add(map[string]string{"name": d.ID + "@" + t.domain, "strategy": "longest-idle-agent"})
			}
		}
	})
}

func (f *Face) listMembers(queue string) string {
	const heading = "queue|instance_id|uuid|session_uuid|cid_number|cid_name|system_epoch|joined_epoch|rejoined_epoch|bridge_epoch|abandoned_epoch|" +
		"base_score|skill_score|serving_agent|serving_system|state|score"
	return f.table(heading, func(t *tenant, add func(map[string]string)) {
		for _, x := range f.channels() {
			m := x.member
			if m == nil || m.queue != queue || !strings.HasSuffix(queue, "@"+t.domain) {
				continue
			}
			number := x.headers["Caller-Caller-ID-Number"]
			row := map[string]string{"queue": queue, "instance_id": "single_box", "uuid": m.id, "session_uuid": x.id, "cid_number": number, "cid_name": number,
				"joined_epoch": fmt.Sprint(m.joined), "serving_agent": "", "state": "Waiting"}
			for _, a := range t.agents {
				if a.serves == m && a.state != waiting {
					row["serving_agent"], row["state"] = a.name, map[string]string{receiving: "Trying", inCall: "Answered"}[a.state]
				}
			}
			add(row)
		}
	})
}

func (f *Face) listUsers(domain string) string {
	return f.table("userid|context|domain|group|contact|callgroup|effective_caller_id_name|effective_caller_id_number", func(t *tenant, add func(map[string]string)) {
		for _, a := range t.agents {
			if t.domain == domain || domain == "" {
				add(map[string]string{"userid": a.device, "context": t.domain, "domain": t.domain, "group": "", "contact": "sofia/internal/sip:" + a.device + "@192.0.2.2",
					"callgroup": "", "effective_caller_id_name": "", "effective_caller_id_number": ""})
			}
		}
	})
}

// Truth has the connections that the channels of the model's tenant show, by the model's call ID.
type Truth struct {
	Calls map[string][]model.Party `json:"calls"`
}

// Parties lists the connections of all calls.
func (t Truth) Parties() []model.Party { return slices.Concat(slices.Collect(maps.Values(t.Calls))...) }

// Truth returns the present connections.
func (f *Face) Truth() Truth {
	truth := Truth{Calls: map[string][]model.Party{}}
	f.s.Locked(func() {
		for _, c := range f.tenants[0].calls {
			for _, x := range c.channels {
				state := model.Connected
				switch {
				case x.loop != nil:
					continue
				case x.state == "HELD", x.consults != nil && x.consults.held() == c:
					state = model.Hold
				case x.answer == "answered", x.headers["Call-Direction"] == "inbound":
				case x.dialler == nil:
					state = model.Initiated
				case x.state != "DOWN":
					state = model.Alerting
				}
				truth.Calls[c.id.String()] = append(truth.Calls[c.id.String()], model.Party{Device: x.device, State: state})
			}
		}
	})
	return truth
}
