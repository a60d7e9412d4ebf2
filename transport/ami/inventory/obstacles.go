package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Obstacle is a setting that Asterisk lacks, and that some requests need.
type Obstacle struct{ Requests, Remedy string }

// obstacleRow is the event name of the rows that Read makes for obstacles. Their headers are an Obstacle's fields.
const obstacleRow = "Obstacle"

// classes are the AMI user's write classes, each with an action that ListCommands then shows.
var classes = []struct {
	action string
	Obstacle
}{
	{"Originate", Obstacle{"make a call", "add originate to the user's write in manager.conf"}},
	{"QueuePause", Obstacle{"log on, pause", "add agent to the user's write in manager.conf, and load app_queue"}},
	{"PJSIPNotify", Obstacle{"answer, hold, retrieve", "use the phone's keys, or see notify in docs/guides/asterisk.md"}},
}

// featureCodes are the codes of features.conf that requests enter.
var featureCodes = []struct {
	variable string
	Obstacle
}{
	{"FEATUREMAP(atxfer)", Obstacle{"consult", "set atxfer => *2 in the [featuremap] of features.conf"}},
	{"FEATURE(atxferswap)", Obstacle{"alternate", "set atxferswap = *4 in the [general] of features.conf"}},
	{"FEATURE(atxferthreeway)", Obstacle{"conference", "set atxferthreeway = *3 in the [general] of features.conf"}},
}

var (
	noTransferRight = Obstacle{"consult", "give the phones set_var = CHANNEL(dtmf_features)=T in pjsip.conf, unless Dial and Queue give them that right"}
	noDialplan      = Obstacle{"route, record, listen in", "add #include holdline.conf to extensions.conf"}
)

// findObstacles examines an Asterisk with some PJSIP endpoints. It finds none for a user without write = call,
// which may read no setting.
func findObstacles(request Requester, endpoints []string) (found []Obstacle, err error) {
	commands, err := request(ami.NewAction("ListCommands"))
	if err != nil || commands.Get("Redirect") == "" {
		return nil, unlessRefused(err)
	}
	for _, c := range classes {
		if commands.Get(c.action) == "" {
			found = append(found, c.Obstacle)
		}
	}
	get := func(variable string) string {
		value, failure := request.Get(variable)
		err = cmp.Or(err, failure)
		return value
	}
	for _, c := range featureCodes {
		if get(c.variable) == "" {
			found = append(found, c.Obstacle)
		}
	}
	mayTransfer := func(endpoint string) bool { // PJSIP_ENDPOINT also reads the names in set_var
		return strings.Contains(get("PJSIP_ENDPOINT("+endpoint+",CHANNEL(dtmf_features))"), "T")
	}
	if len(endpoints) > 0 && !slices.ContainsFunc(endpoints, mayTransfer) {
		found = append(found, noTransferRight)
	}
	if get("DIALPLAN_EXISTS(holdline-listen)") == "0" {
		found = append(found, noDialplan)
	}
	return found, err
}

// maxSampled bounds the phones whose right is read. Asterisk logs a warning for each that lacks it.
const maxSampled = 5

// readObstacles returns a row for each obstacle, given the other rows.
func readObstacles(client *ami.Client, rows Lists) (found Lists, err error) {
	var endpoints []string
	for _, device := range slices.Sorted(maps.Keys(contextVariables(rows))) {
		if name := endpointOf(device); isExtension(name) && len(endpoints) < maxSampled {
			endpoints = append(endpoints, name)
		}
	}
	obstacles, err := findObstacles(requesterOf(client), endpoints)
	if err != nil {
		return nil, fmt.Errorf("look for missing settings: %w", err)
	}
	for _, o := range obstacles {
		found = append(found, &ami.Message{Headers: []ami.Header{{Key: "Event", Value: obstacleRow}, {Key: "Requests", Value: o.Requests}, {Key: "Remedy", Value: o.Remedy}}})
	}
	return found, nil
}

// Obstacles returns the settings that Asterisk lacked.
func (rows Lists) Obstacles() (found []Obstacle) {
	for _, m := range rows {
		if m.Event() == obstacleRow {
			found = append(found, Obstacle{m.Get("Requests"), m.Get("Remedy")})
		}
	}
	return found
}
