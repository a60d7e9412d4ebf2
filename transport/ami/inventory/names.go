package inventory

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/holdline/holdline/transport/ami"
)

// callerIDRow is the event name of the rows that Read makes from Getvar responses, because no list has
// the endpoints' caller IDs. Their headers are Device and CallerID.
const callerIDRow = "EndpointCallerID"

// callerIDBatch is how many requests are sent before their responses are awaited.
const callerIDBatch = 100

// callerIDFunctions are the dialplan functions that read an endpoint's caller ID, by technology.
var callerIDFunctions = map[string]string{
	"PJSIP": "PJSIP_ENDPOINT(%s,callerid)", "SIP": "SIPPEER(%s,callerid_name)", "IAX2": "IAXPEER(%s,callerid_name)",
}

// callerIDVariables returns the variable to read for each phone's device in the rows.
func callerIDVariables(rows Lists) map[string]string {
	variables := make(map[string]string)
	for _, m := range rows {
		hinted, _, _ := strings.Cut(m.Get("Hint"), ",")
		for _, device := range append(strings.Split(hinted, "&"), m.Get("Device"), memberPhone(m)) {
			tech, endpoint, _ := strings.Cut(strings.TrimSpace(device), "/")
			function, known := callerIDFunctions[strings.ToUpper(tech)]
			if known && !strings.ContainsAny(endpoint, "$(),") { // a pattern's hint has variables
				variables[device] = fmt.Sprintf(function, endpoint)
			}
		}
	}
	return variables
}

// readEndpoints returns a row for each device's variable, with the value in a header. It skips those that
// Asterisk refuses to read.
func readEndpoints(client *ami.Client, variables map[string]string, row, header string) (found Lists, err error) {
	for devices := range slices.Chunk(slices.Sorted(maps.Keys(variables)), callerIDBatch) {
		answers, errs := make([]ami.Answer, len(devices)), make([]error, len(devices))
		var pending sync.WaitGroup
		for i, device := range devices {
			pending.Add(1)
			done := func(a ami.Answer, err error) {
				answers[i], errs[i] = a, err
				pending.Done()
			}
			if err := client.Ask(ami.NewAction("Getvar", "Variable", variables[device]), done); err != nil {
				done(ami.Answer{}, err)
			}
		}
		pending.Wait()
		for i, device := range devices {
			switch {
			case errs[i] == nil:
				headers := []ami.Header{{Key: "Event", Value: row}, {Key: "Device", Value: device}, {Key: header, Value: answers[i].Response.Get("Value")}}
				found = append(found, &ami.Message{Headers: headers})
			case !errors.Is(errs[i], ami.ErrRefused):
				return nil, fmt.Errorf("read %s: %w", variables[device], errs[i])
			}
		}
	}
	return found, nil
}

// names are the candidates for display names, by endpoint.
type names struct{ callerIDs, members map[string]string }

func (rows Lists) names() names {
	n := names{make(map[string]string), make(map[string]string)}
	for _, m := range rows {
		switch {
		case m.Event() == callerIDRow:
			n.callerIDs[endpointOf(m.Get("Device"))] = nameIn(m.Get("CallerID"))
		case m.Event() == "QueueMember" && m.Get("Membership") != "dynamic" && m.Get("Name") != m.Get("Location"):
			// A dynamic member is whoever sits at the phone today.
			n.members[endpointOf(m.Get("StateInterface"))] = m.Get("Name")
		}
	}
	return n
}

// of returns a device's best name. The name "device" is a placeholder of FreePBX.
func (n names) of(d Device) string {
	if d.Kind != "station" {
		return ""
	}
	for _, source := range []map[string]string{n.callerIDs, n.members} {
		for _, endpoint := range slices.Concat([]string{d.Number}, d.Aliases) {
			if name := source[endpoint]; !slices.Contains([]string{"", "device", d.Number, endpoint}, name) {
				return strings.ToValidUTF8(name, "\uFFFD")
			}
		}
	}
	return ""
}

// nameIn returns the name of a caller ID. Asterisk writes "Ada" <1001>, one of the two alone, or <unknown>.
func nameIn(callerID string) string {
	if end := strings.LastIndex(callerID, `" <`); end > 0 && callerID[0] == '"' {
		return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(callerID[1:end])
	}
	if callerID == "<unknown>" || isExtension(strings.TrimPrefix(callerID, "+")) {
		return ""
	}
	return callerID
}
