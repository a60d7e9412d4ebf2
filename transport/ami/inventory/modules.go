package inventory

import (
	"errors"
	"fmt"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Module is the name of an Asterisk module that Holdline uses.
type Module string

// EndpointModule reads the settings of PJSIP endpoints. Only the lookup of an endpoint shows that it is loaded.
const EndpointModule Module = "func_pjsip_endpoint"

// modules have an action that ListCommands shows, or a function that has a value without a channel.
// ModuleCheck would need write = system.
var modules = []struct {
	name                      Module
	action, variable, purpose string
}{
	{name: "res_manager_devicestate", action: "DeviceStateList", purpose: "find the phones and their registrations"},
	{name: "func_dialplan", variable: "DIALPLAN_EXISTS(default)", purpose: "check the number of a transfer"},
	{name: "func_channel", variable: "CHANNEL(state)", purpose: "consult, and to resync held calls"},
	{name: "func_callerid", variable: "CALLERID(num-pres)", purpose: "recognise withheld numbers"},
	{name: "app_senddtmf", action: "PlayDTMF", purpose: "send digits, confer and alternate"},
	{name: "app_queue", action: "QueueStatus", purpose: "report queues and agents"},
	{name: EndpointModule, purpose: "read a phone's context"},
}

// Problem completes "Asterisk ..." for a missing module.
func (m Module) Problem() string {
	var text strings.Builder
	text.WriteString("has not loaded " + string(m))
	for _, x := range modules {
		if x.name == m {
			text.WriteString(", which Holdline needs to " + x.purpose)
		}
	}
	return text.String()
}

// Remedy describes how to load a module.
func (m Module) Remedy() string {
	return fmt.Sprintf(`add load = %s.so to modules.conf, and run asterisk -rx "module load %[1]s.so"`, m)
}

// A Requester sends an action, and waits for its response.
type Requester func(ami.Action) (*ami.Message, error)

func requesterOf(client *ami.Client) Requester {
	return func(a ami.Action) (response *ami.Message, err error) {
		done := make(chan error, 1)
		err = client.Ask(a, func(answer ami.Answer, err error) {
			response = answer.Response
			done <- err
		})
		if err == nil {
			err = <-done
		}
		return response, err
	}
}

// Get reads a global variable or a function. A value that Asterisk refuses is empty.
func (request Requester) Get(variable string) (string, error) {
	response, err := request(ami.NewAction("Getvar", "Variable", variable))
	if err != nil {
		return "", unlessRefused(err)
	}
	return response.Get("Value"), nil
}

func unlessRefused(err error) error {
	if errors.Is(err, ami.ErrRefused) {
		return nil
	}
	return err
}

// MissingModules returns those that Asterisk has not loaded, except for EndpointModule. It returns none to
// a user without write = call, from which their actions are hidden.
func MissingModules(request Requester) (missing []Module, err error) {
	commands, err := request(ami.NewAction("ListCommands"))
	if err != nil || commands.Get("Redirect") == "" {
		return nil, unlessRefused(err)
	}
	for _, m := range modules {
		var sign string
		switch {
		case m.action != "":
			sign = commands.Get(m.action)
		case m.variable != "":
			sign, err = request.Get(m.variable)
		default:
			continue
		}
		if err != nil {
			return nil, err
		}
		if sign == "" {
			missing = append(missing, m.name)
		}
	}
	return missing, nil
}

// moduleRow is the event name of the rows that Read makes for missing modules. Their header is Module.
const moduleRow = "ModuleMissing"

// readModules returns a row for each missing module, given the other rows.
func readModules(client *ami.Client, rows Lists) (found Lists, err error) {
	missing, err := MissingModules(requesterOf(client))
	if err != nil {
		return nil, fmt.Errorf("look for missing modules: %w", err)
	}
	if len(rows.Contexts()) == 0 && len(contextVariables(rows)) > 0 {
		missing = append(missing, EndpointModule)
	}
	for _, name := range missing {
		found = append(found, &ami.Message{Headers: []ami.Header{{Key: "Event", Value: moduleRow}, {Key: "Module", Value: string(name)}}})
	}
	return found, nil
}

// MissingModules returns those that Asterisk had not loaded.
func (rows Lists) MissingModules() (missing []Module) {
	for _, m := range rows {
		if m.Event() == moduleRow {
			missing = append(missing, Module(m.Get("Module")))
		}
	}
	return missing
}
