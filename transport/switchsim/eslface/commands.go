package eslface

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// cause is what a command adds to the model's events of a call.
type cause struct {
	job, id string   // Job-UUID and origination_uuid
	headers []string // variables
}

func (t *tenant) takeCause(c *call) *cause {
	why := t.causes[c.id]
	delete(t.causes, c.id)
	return why
}

// refusal is an error in FreeSWITCH's words.
type refusal string

func (r refusal) Error() string { return string(r) }

const (
	errChannel = refusal("No such channel!")
	errFailed  = refusal("Operation failed")
)

// output is the text of a command's result.
func output(err error) string {
	if err != nil {
		return "-ERR " + err.Error() + "\n"
	}
	return "+OK\n"
}

var userQuery = regexp.MustCompile(`\$\{user_data\(.*?\)\}`)

// query returns the output of a command that changes nothing; empty: it is no such command.
func (f *Face) query(name, arguments string) string {
	switch line := strings.TrimSpace(name + " " + arguments); {
	case line == "status":
		return "UP 0 years, 0 days, 0 hours, 1 minute\nFreeSWITCH (Version 1.11.1 simulated) is ready\n"
	case line == "version":
		return "FreeSWITCH Version 1.11.1 (simulated)\n"
	case line == "global_getvar core_uuid":
		return f.core
	case name == "module_exists":
		return fmt.Sprint(arguments != "mod_callcenter" || !f.opt.NoCallcenter)
	case name == "msleep": // the session has slept
		return "+OK"
	case line == "show channels as json":
		return f.showChannels()
	case line == "show registrations as json":
		return f.showRegistrations()
	case line == "conference json_list":
		return f.listRooms()
	case name == "list_users":
		return f.listUsers(strings.TrimPrefix(arguments, "domain "))
	case name == "user_data", name == "global_getvar": // there are no such variables
		return "-ERR no reply\n"
	case name == "eval" && strings.HasPrefix(arguments, "${user_data("):
		return userQuery.ReplaceAllString(arguments, "")
	case name == "xml_locate":
		return f.dialplan()
	case name == "uuid_dump":
		if x := f.channel(arguments); x != nil {
			return f.number("CHANNEL_DATA") + x.describe() + "\n"
		}
		return output(errChannel)
	case name == "uuid_getvar":
		id, variable, _ := strings.Cut(arguments, " ")
		if x := f.channel(id); x != nil {
			return cmp.Or(x.headers["variable_"+variable], "_undef_")
		}
		return output(errChannel)
	case name != "callcenter_config":
	case f.opt.NoCallcenter:
		return "-ERR callcenter_config Command not found!\n"
	case arguments == "agent list":
		return f.listAgents("")
	case strings.HasPrefix(arguments, "agent list "):
		return f.listAgents(strings.TrimPrefix(arguments, "agent list "))
	case arguments == "tier list":
		return f.listTiers()
	case arguments == "queue list":
		return f.listQueues()
	case strings.HasPrefix(arguments, "queue list members "):
		return f.listMembers(strings.TrimPrefix(arguments, "queue list members "))
	}
	return ""
}

func (f *Face) dialplan() string {
	var numbers strings.Builder
	numbers.WriteString(`\+\d{3,}`)
	for _, d := range f.s.Model.Devices {
		numbers.WriteString("|" + d.ID)
	}
	return fmt.Sprintf(`<context name=%q><extension name="all"><condition field="destination_number" expression="^(%s)$">`+
		`<action application="bridge" data="user/$1"></action></condition></extension></context>`+"\n", f.opt.Domain, numbers.String())
}

// word matches an argument, which may be in single quotes.
var word = regexp.MustCompile(`(?:'[^']*'|\S)+`)

// api runs a command. If an originate has a job, it returns nothing until the phone answers.
func (s *session) api(line, job string) string {
	name, arguments, _ := strings.Cut(line, " ")
	if text := s.f.query(name, arguments); text != "" {
		return text
	}
	t, words := s.f.tenants[0], word.FindAllString(arguments, -1)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "'", "")
	}
	if name == "uuid_setvar" {
		words = strings.SplitN(arguments, " ", 3)
	}
	if name == "uuid_hold" && len(words) == 2 { // off ID
		slices.Reverse(words)
	}
	words = append(words, make([]string, 5)...)
	var err error
	switch act := channelCommands[name]; {
	case act != nil:
		err = s.record(name, words[:2], func() error {
			return t.on(words[0], func(c *call, x *channel) error { return act(t, c, x, words[1:]) })
		})
	case name == "callcenter_config":
		err = s.record(name, words[3:5], func() error { return t.setAgent(words) })
	case name == "eval":
		err = s.record(name, words[:1], func() error { return t.runBatch(arguments) })
	case name == "originate":
		if err = s.record(name, words[:2], func() error { return t.originate(words[0], words[1], job) }); err == nil && job != "" {
			return ""
		}
	default:
		err = refusal(name + " Command not found!")
	}
	return output(err)
}

// record runs a command, and adds it to the switch's request log.
func (s *session) record(service string, objects []string, run func() error) error {
	r := s.f.s.Record(&host.Request{Link: s.link, Service: service, Devices: slices.Clone(objects)}, true)
	err := run()
	s.f.s.Settle(r, err)
	return err
}

// background is bgapi.
func (s *session) background(c command) string {
	job := cmp.Or(c.header("Job-UUID"), s.f.uuid())
	if result := s.api(c.arguments, job); result != "" {
		name, _, _ := strings.Cut(c.arguments, " ")
		s.f.jobDone(job, name, result)
	}
	return "+OK Job-UUID: " + job + "\nJob-UUID: " + job
}

func (f *Face) jobDone(job, command, result string) {
	text := f.number("BACKGROUND_JOB") + plain("Job-UUID", job, "Job-Command", command, "Content-Length", itoa(len(result)))
	f.batch = append(f.batch, event{kind: "BACKGROUND_JOB", text: text + "\n" + result})
}

func (t *tenant) endJob(x *channel, result string) {
	if x.job != "" {
		t.f.jobDone(x.job, "originate", result+"\n")
		x.job = ""
	}
}

// sendMessage is sendmsg. It succeeds for any live channel, whatever becomes of the application,
// except after errNotMoved.
func (s *session) sendMessage(c command) string {
	t, app, data := s.f.tenants[0], c.header("execute-app-name"), c.header("execute-app-arg")
	err := s.record(app, []string{c.arguments, data}, func() error {
		return t.on(c.arguments, func(call *call, x *channel) error {
			if app == "eval" {
				return t.expand(c.body)
			}
			if app == "playback" {
				return t.holdByMusic(call, x, c.body)
			}
			if app == "execute_extension" {
				return t.holdByMusic(call, x, decoded(c.body))
			}
			if app != "att_xfer" {
				return errFailed
			}
			err := t.consult(call, x, data)
			if err != nil && x.consults == nil {
				t.execute(x, app, data)
				t.complete(x)
			}
			return err
		})
	})
	if errors.Is(err, errChannel) {
		return "-ERR invalid session id [" + c.arguments + "]"
	}
	if errors.Is(err, errNotMoved) {
		return "-ERR " + err.Error()
	}
	return "+OK"
}

// splitDialString returns the variables in braces as headers, and the rest.
func splitDialString(text string) (headers []string, rest string) {
	variables, rest, found := strings.Cut(strings.TrimPrefix(text, "{"), "}")
	if !found {
		return nil, text
	}
	separator := ","
	if list, ok := strings.CutPrefix(variables, "^^;"); ok {
		variables, separator = list, ";"
	}
	for pair := range strings.SplitSeq(variables, separator) {
		name, value, _ := strings.Cut(pair, "=")
		headers = append(headers, "variable_"+name, value)
	}
	return headers, rest
}

// originate calls a number for a phone, which answers at once.
func (t *tenant) originate(dialString, number, job string) error {
	headers, target := splitDialString(dialString)
	why := &cause{job: job, headers: headers, id: command{headers: headers}.header("variable_origination_uuid")}
	device, ours := strings.CutSuffix(strings.TrimPrefix(target, "user/"), "@"+t.domain)
	switch {
	case t.f.channel(why.id) != nil, t.f.recovering:
		return refusal("DESTINATION_OUT_OF_ORDER")
	case !ours || t.m.Own(device, model.Station) == nil:
		return refusal("SUBSCRIBER_ABSENT")
	case t.absent[device]:
		return refusal("USER_NOT_REGISTERED")
	}
	c, err := t.m.Phones.MakeCall(device, number, false, model.Data{})
	if err != nil {
		return refusal("USER_BUSY")
	}
	t.causes[c.ID] = why
	return nil
}

// on runs a command on a channel of the tenant, in the first of its calls.
func (t *tenant) on(id string, act func(*call, *channel) error) error {
	if x := t.f.channel(id); x != nil {
		for _, c := range t.all() {
			if slices.Contains(c.channels, x) || slices.Contains(c.channels, x.loop) {
				return act(c, x)
			}
		}
	}
	return errChannel
}

// channelCommands are the commands whose first argument is a channel. They receive the others.
var channelCommands = map[string]func(t *tenant, c *call, x *channel, arguments []string) error{
	"uuid_kill":     (*tenant).kill,
	"uuid_break":    (*tenant).breakMusic,
	"uuid_transfer": (*tenant).transfer,
	"uuid_setvar": func(_ *tenant, _ *call, x *channel, arguments []string) error {
		x.set("variable_"+arguments[0], arguments[1])
		return nil
	},
	"uuid_hold": func(t *tenant, c *call, x *channel, arguments []string) error {
		switch live, off := t.m.Calls.Live(c.id), arguments[0] == "off"; {
		case off && x.state == "HELD":
			return t.m.Phones.Retrieve(live, x.device)
		case !off && x.state == "ACTIVE" && x.consults == nil:
			return t.m.Phones.Hold(live, x.device)
		}
		return errFailed
	},
	"uuid_phone_event": func(t *tenant, c *call, x *channel, arguments []string) error {
		if arguments[0] == "talk" {
			_ = t.m.Phones.Answer(t.m.Calls.Live(c.id), x.device, model.Data{}) // FreeSWITCH does not learn what the phone does
		}
		return nil
	},
	"uuid_send_dtmf": func(t *tenant, c *call, x *channel, arguments []string) error {
		live := t.m.Calls.Live(c.id)
		t.m.Phones.SendDigits(live, live.Far(x.device), arguments[0])
		return nil
	},
	"uuid_recv_dtmf": func(t *tenant, _ *call, x *channel, arguments []string) error {
		if x.consults != nil && arguments[0] == "0" {
			return t.mergeConsultation(x, true)
		}
		return nil
	},
}

func (t *tenant) kill(c *call, x *channel, _ []string) error {
	live := t.m.Calls.Live(c.id)
	switch {
	case x.consults != nil:
		return t.mergeConsultation(x, false)
	case x.loop != nil: // the party on its b side leaves, or the consulting one
		t.m.Calls.Drop(live, c.channels[slices.Index(c.channels, c.at(""))+1].device, "normalClearing")
	default:
		t.m.Calls.Drop(live, x.device, "normalClearing")
		t.causes[c.id] = new(cause)
	}
	return nil
}

// transfer sends a channel, or with -bleg its peer, to a number. Whoever it called or talked to leaves the call.
func (t *tenant) transfer(c *call, x *channel, arguments []string) error {
	if arguments[0] == "-bleg" && x.peer != nil {
		x, arguments = x.peer, arguments[1:]
	}
	if arguments[1] == "inline" {
		return t.runInline(c, x, arguments[0])
	}
	if t.redirect(c, x, arguments[0]) != nil {
		t.m.Calls.ClearAll(t.m.Calls.Live(c.id), "", "destNotObtainable")
	}
	return nil
}

// redirect deflects or transfers a channel, unless the model refuses the number.
func (t *tenant) redirect(c *call, x *channel, to string) error {
	live := t.m.Calls.Live(c.id)
	from := live.Far(x.device)
	if x.loop != nil && x.peer != nil {
		from = x.peer.device
	}
	var err error
	if state := live.State(from); state == model.Alerting || state == model.Queued {
		err = t.m.Phones.Deflect(live, from, to, model.Data{})
	} else if err = t.m.Phones.TransferTo(live, from, to, model.Data{}); err == nil {
		t.causes[c.id] = new(cause)
	}
	return err
}

// setAgent is "callcenter_config agent set status|state NAME VALUE".
func (t *tenant) setAgent(words []string) error {
	i := slices.IndexFunc(t.agents, func(a *agent) bool { return a.name == words[3] })
	if words[0] != "agent" || words[1] != "set" || i < 0 {
		return refusal("Invalid Agent!")
	}
	a, value := t.agents[i], words[4]
	if words[2] == "ready_time" {
		a.readyTime = value
		return nil
	}
	if words[2] == "state" {
		t.setState(a, value)
		return nil
	}
	state := map[string]string{loggedOut: "loggedOff", onBreak: "notReady", available: "ready"}[value]
	if words[2] != "status" || state == "" {
		return refusal("Invalid Agent Status!")
	}
	d := t.m.Own(a.device)
	for _, queue := range a.queues {
		_, _ = t.m.Agents.Request(t.m.Agents.Of(d), d, queue, "loggedOn") // it may be logged on
	}
	_, _ = t.m.Agents.Request(t.m.Agents.Of(d), d, "", state) // the model keeps a busy agent logged on
	t.setStatus(a, value)
	return nil
}
