package oracle

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// message is an event with the fields that decide its effect on a monitor's view.
type message struct {
	event
	name string // without "Event"
	// Of a call event:
	call, subject, local string
	calling              string
	numbers              []string // of external parties
	merger               *merger
	// Of an agent, feature or service event:
	setting, value string
	// Of a Transcript's message:
	times  []time.Duration
	check  promise.Check
	detail Detail
}

// merger is the content of a Transfered or Conferenced event.
type merger struct {
	old     []string          // call IDs
	members map[string]string // each party's call ID afterwards
	result  string            // the call ID in the list
	joins   string            // the party of a single-step service that had no connection
}

// restart stands among the switch's events for a restart, which it does not report.
const restart = "(restart)"

// Settings and their values.
const (
	agent     = "agent"
	loggedOff = "LoggedOff"
	service   = "service"
)

var externalNumber = regexp.MustCompile(`>[+T](\d{7,})`)

func parseMessage(body []byte) *message {
	m := &message{event: parse(body)}
	n, err := xmltree.Parse(body)
	if err != nil {
		m.name = err.Error()
		return m
	}
	m.name, m.local = strings.TrimSuffix(n.Name, "Event"), n.Value("localConnectionInfo")
	m.calling = n.Value("callingDevice", "deviceIdentifier")
	for _, child := range n.Children {
		if child.Has("callID") {
			m.call, m.subject = child.Value("callID"), child.Value("deviceID")
			break
		}
	}
	for _, number := range externalNumber.FindAllSubmatch(body, -1) {
		m.numbers = append(m.numbers, string(number[1]))
	}
	switch state, ofAgent := strings.CutPrefix(m.name, "Agent"); {
	case ofAgent:
		m.setting, m.value = agent, state
	case m.name == "Transfered":
		m.merger = parseMerger(n, "transferredConnections", "transferredToDevice")
	case m.name == "Conferenced":
		m.merger = parseMerger(n, "conferenceConnections", "addedParty")
	case m.name == "DoNotDisturb":
		m.setting, m.value = m.name, valueIf(n.True("doNotDisturbOn"), "on")
	case m.name == "Forwarding":
		m.setting, m.value = n.Value("forwardingType"), valueIf(n.True("forwardStatus"), "to "+n.Value("forwardTo"))
	case m.name == "OutOfService", m.name == "PartiallyInService", m.name == "BackInService":
		m.setting, m.value = service, valueIf(m.name != "BackInService", m.name)
	}
	return m
}

func valueIf(on bool, value string) string {
	if !on {
		return ""
	}
	return value
}

func parseMerger(n *xmltree.Node, list, added string) *merger {
	m := &merger{old: []string{n.Value("primaryOldCall", "callID")}, members: map[string]string{}}
	if n.Has("secondaryOldCall") {
		m.old = append(m.old, n.Value("secondaryOldCall", "callID"))
	} else {
		m.joins = n.Value(added, "deviceIdentifier")
	}
	if items := n.Get(list); items != nil {
		for _, item := range items.Children {
			m.result = item.Value("newConnection", "callID")
			m.members[item.Value("newConnection", "deviceID")] = m.result
		}
	}
	return m
}

// summary is the part of an event that the call model must preserve.
type summary struct{ name, subject, setting, value string }

func (m *message) summary() summary { return summary{m.name, m.subject, m.setting, m.value} }

func summaries(events []*message) (all []summary) {
	for _, e := range events {
		all = append(all, e.summary())
	}
	return all
}

func (m *message) String() string {
	if m.call == "" {
		return strings.TrimSpace(m.name + " " + valueIf(m.setting != agent, m.value))
	}
	text := fmt.Sprintf("%s %s/%s local=%s", m.name, m.call, m.subject, m.local)
	if m.merger != nil {
		text += fmt.Sprint(" ", m.merger.old, " to ", m.merger.members)
	}
	return text
}
