package asterisk

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A model begins with Asterisk's lists. They run ahead of the events: what came between the first
// list and the barrier behind the last one is shown to the new model again. Each event says how a
// thing is from there on, so that it does no harm if the lists knew it already.

// lists are what a model begins with.
type lists struct {
	devices, queues, channels, bridges []*ami.Message

	span   []*ami.Message // events from the first list to the barrier
	wrapUp time.Duration  // as the settings have it
}

// loadModel makes a model of the lists. It produces no facts.
func loadModel(l lists, names callgraph.Directory, known callgraph.Known) *pbxModel {
	p := newModel(names)
	p.WrapUp = l.wrapUp
	for _, m := range l.devices {
		p.deviceState(m)
	}
	rows, prompted := answeredInSubroutine(slices.DeleteFunc(slices.Clone(l.channels), func(m *ami.Message) bool {
		return m.Get("Uniqueid") == "" || parseName(m.Get("Channel")).Helper
	}))
	d := loader{pbxModel: p, listing: p.List(), rows: rows}
	idle := d.addChannels(l.bridges)
	d.addQueues(l.queues)
	d.connect()
	d.listing.Screen(prompted)
	for _, m := range rows {
		d.addVariables(m)
	}
	d.identifyByDials()
	d.listing.Finish(idle, known)
	for _, m := range l.span {
		p.Take(m)
	}
	p.ReviewAgents()
	p.Adopt(known)
	return p
}

// loader is a model while it is made of the rows of Status.
type loader struct {
	*pbxModel
	listing *callgraph.Listing
	rows    []*ami.Message
}

func (d loader) channelOf(row *ami.Message) *callgraph.Channel {
	return d.Channels[row.Get("Uniqueid")]
}

// addChannels adds the rows, and returns the channels of the agents that wait off hook.
func (d loader) addChannels(bridges []*ami.Message) (idle []*callgraph.Channel) {
	kinds := make(map[string]callgraph.BridgeKind)
	for _, m := range bridges {
		kinds[m.Get("BridgeUniqueid")] = bridgeOf(m).Kind
	}
	for _, m := range d.rows {
		app, outgoing := m.Get("Application"), wasCalled(m)
		r := callgraph.Row{
			Sighting: sightingOf(m, ""), Linked: m.Get("Linkedid"), Exten: m.Get("DNID"), Bridge: callgraph.Bridge{ID: m.Get("BridgeID"), Kind: kinds[m.Get("BridgeID")]},
			Runs: !outgoing && !slices.Contains(callingApplications, app), OffHold: has(m, "CHANNEL(onhold)=0"), Login: app == "AgentLogin",
		}
		switch r.Phase {
		case "Ring", "Busy": // it hears the busy tone
			r.Caller = true
		case "Ringing":
			r.Ringing = true
		case "Up":
			r.Caller, r.Answered = !outgoing, outgoing
		}
		r.Dialled = strings.HasPrefix(app, "App") || outgoing && (r.Ringing || r.Answered)
		if !r.Dialled {
			r.Dialplan, _ = d.dialplanOf(r.Sighting, m.Get("Exten"))
			r.Origin = cmp.Or(d.Neighbours.OfNumber(r.Exten), r.Dialplan)
		}
		if c := d.listing.Add(r); r.Bridge.Kind == callgraph.AgentBridge {
			idle = append(idle, c)
		}
	}
	return idle
}

// addQueues adds the rows of QueueStatus.
func (d loader) addQueues(rows []*ami.Message) {
	for _, m := range rows {
		d.learnContexts(keyOf(m), m.Get("StateInterface"))
	}
	serving := indexRows(d.rows, d.servedMembers)
	for _, m := range rows {
		switch m.Event() {
		case "QueueParams":
			d.AddQueue(m.Get("Queue"))
		case "QueueMember":
			if d.memberChanged(m); m.Get("InCall") == "1" {
				d.inCall(keyOf(m), serving)
			}
		case "QueueEntry":
			if c := d.channelOf(m); c != nil {
				d.listing.Queued(c, m.Get("Queue"))
			}
		}
	}
}

// servedMembers returns the devices and dial strings of the members for which a row may have a queue's call.
func (d loader) servedMembers(m *ami.Message) (keys []string) {
	if c := d.channelOf(m); c.HasAnswered() {
		through, _ := split(c.Name)
		keys = append(keys, c.Device, through)
	}
	if login, _, _ := strings.Cut(m.Get("Data"), ","); m.Get("Application") == "AgentLogin" {
		keys = append(keys, d.Resolve(login))
	}
	return keys
}

// inCall marks a member as busy with a queue's call. The list does not name the channel: it is the
// phone's, that of its AgentLogin, or else the Local channel through which the queue reached it.
func (d loader) inCall(key callgraph.MemberKey, serving rowIndex) {
	device := d.Members[key]
	var found *callgraph.Channel
	for _, m := range serving.find(append(dialTargets(key.Interface), device)...) {
		c := d.channelOf(m)
		login, _, _ := strings.Cut(m.Get("Data"), ",")
		if c.Device == device && c.HasAnswered() || m.Get("Application") == "AgentLogin" && d.Resolve(login) == device {
			found = c
			break
		}
		if through, _ := split(c.Name); c.HasAnswered() && dials(key.Interface, through) != "" {
			found = c
		}
	}
	if found != nil {
		d.listing.Serves(found, device)
	}
}

// identifyByDials corrects the devices of dialled channels from the arguments of the Dial that called
// them.
func (d loader) identifyByDials() {
	data := make(map[*callgraph.Call][]string)
	for _, m := range d.rows {
		if c := d.channelOf(m); m.Get("Application") == "Dial" {
			data[c.Call] = append(data[c.Call], m.Get("Data"))
		}
	}
	for _, m := range d.rows {
		c := d.channelOf(m)
		to, _ := split(c.Name)
		for _, arguments := range data[c.Call] {
			if dialString := dials(arguments, to); c.WasDialled() && dialString != "" {
				d.identifyDialled(c, dialString, m.Get("CallerIDNum"))
			}
		}
	}
}

// connect joins the channels of the rows to calls. Nobody says who was called by whom until they meet
// in a bridge: what they say of themselves and each other has to do.
func (d loader) connect() {
	byName := make(map[string]*callgraph.Channel)
	for _, c := range d.Channels {
		byName[c.Name] = c
	}
	for _, m := range d.rows {
		c := d.channelOf(m)
		if half, ok := strings.CutSuffix(c.Name, ";1"); ok && byName[half+";2"] != nil {
			d.Pair(c, byName[half+";2"])
		}
		d.listing.Bridged(c, isHeld(m))
	}
	diallers := indexRows(d.rows, d.diallerKeys)
	for _, m := range d.rows {
		c := d.channelOf(m)
		if !wasCalled(m) || !d.IsAlone(c) || isHeld(m) {
			continue
		}
		dialler := d.diallerOf(m, diallers)
		if m.Get("Application") == "AppDial2" { // Asterisk itself calls it, for itself or for who pages it
			if by := d.Channels[m.Get("Linkedid")]; by != c {
				dialler = by
			} else {
				d.listing.Originated(c)
			}
		}
		d.listing.DialledBy(c, dialler)
	}
	related := indexRows(d.rows, func(m *ami.Message) []string { return []string{m.Get("Linkedid"), variable(m, transfererVariable)} })
	for _, m := range d.rows {
		if c := d.channelOf(m); isHeld(m) && c.Bridge != "" && d.IsAlone(c) {
			d.consults(m, related)
		}
	}
}

// diallerKeys returns the evidence that called compares, if a row may be calling another.
func (d loader) diallerKeys(m *ami.Message) []string {
	if !slices.Contains(callingApplications, m.Get("Application")) || !d.IsAlone(d.channelOf(m)) || isHeld(m) {
		return nil
	}
	return append(dialTargets(m.Get("Data")), m.Get("Linkedid"), m.Get("CallerIDNum")+" "+m.Get("ConnectedLineNum"))
}

// diallerOf returns the channel that most likely calls that of a row, or nil.
func (d loader) diallerOf(m *ami.Message, diallers rowIndex) *callgraph.Channel {
	keys := []string{m.Get("Linkedid")}
	if caller := m.Get("ConnectedLineNum"); caller != "" {
		keys = append(keys, caller+" "+m.Get("CallerIDNum"))
	}
	dialler, fits := d.bestDialler(m, diallers.find(keys...))
	if fits <= 1 { // only then can the dial string alone decide, which all calls through a trunk share
		to, _ := split(m.Get("Channel"))
		dialler, _ = d.bestDialler(m, diallers.find(append(keys, to)...))
	}
	return dialler
}

// bestDialler returns the first candidate that called rates best, and its rating.
func (d loader) bestDialler(m *ami.Message, candidates []*ami.Message) (dialler *callgraph.Channel, best int) {
	own := d.channelOf(m).Call // the channels that it leads to have not called it
	for _, o := range candidates {
		if fits := called(o, m); fits > best && d.channelOf(o).Call != own {
			dialler, best = d.channelOf(o), fits
		}
	}
	return dialler, best
}

// consults finds the channel that holds the call of a row while it talks in another one: a phone that
// consults by feature code has only one channel. Asterisk names it on the consultation's Local channel;
// without that, the held party's connected line does.
func (d loader) consults(held *ami.Message, related rowIndex) {
	waiting := d.channelOf(held)
	var found *callgraph.Channel
	for _, m := range related.find(held.Get("Linkedid")) {
		x := d.channelOf(m)
		if x.Call == waiting.Call || x.IsWire() || x.Bridge == "" || x.IsConsulting() || m.Get("Linkedid") != held.Get("Linkedid") {
			continue
		}
		if slices.ContainsFunc(related.find(x.Name), func(o *ami.Message) bool { return variable(o, transfererVariable) == x.Name }) {
			found = x
			break
		}
		if found == nil && m.Get("CallerIDNum") == held.Get("ConnectedLineNum") {
			found = x
		}
	}
	if found != nil {
		d.listing.Consults(found, waiting, waiting.IsWire() && runsNothing(held))
	}
}

// addVariables takes the variables of a row, once the calls are put together.
func (d loader) addVariables(m *ami.Message) {
	c := d.channelOf(m)
	c.SetRestricted(variable(m, transferVariable) == noTransfer)
	d.noteSavedContext(c, variable(m, savedTransferVariable))
	c.SetWithheld(!c.WasDialled() && prohibited(variable(m, presentationVariable)))
	if prohibited(variable(m, savedPresentationVariable)) {
		d.KeepWithheld(c)
	}
	if s, ok := parseStep(variable(m, stateVariable)); ok && s.State != callgraph.StepLeft && m.Get("Context") == routeContext {
		d.listing.Visits(c, s)
	}
	for _, name := range tapVariables {
		d.tapVariable(c, name, strings.Clone(variable(m, name)))
	}
	d.recorderStep(c, variable(m, recordingVariable))
	if target := d.Channels[variable(m, listeningVariable)]; target != nil && (m.Get("Application") == "ChanSpy" || c.Tap.Muted != "") {
		d.listing.Listens(c, target)
	}
	d.listing.Data(c, func(name string) string { return variable(m, name) })
}

// callingApplications call other parties.
var callingApplications = []string{"Dial", "Queue", "FollowMe"}

// runsNothing reports whether a row's channel has no application.
func runsNothing(m *ami.Message) bool {
	return m.Get("Application") == "" || m.Get("Application") == "(null)"
}

// wasCalled reports whether a row's channel was called by another one. Its application is AppDial or
// AppQueue then, and none if a phone sent the call on to it. A caller has none between two priorities
// of the dialplan, but it has not inherited its Linkedid.
func wasCalled(m *ami.Message) bool {
	inherited := m.Get("Linkedid") != m.Get("Uniqueid")
	return strings.HasPrefix(m.Get("Application"), "App") || runsNothing(m) && inherited && m.Get("ChannelStateDesc") != "Ring"
}

// called rates how well two rows fit together as who calls and who is called; 0: not at all. Each names the
// other's number, and both have one Linkedid, unless the call was transferred while it rang. Of the phones
// of a group the caller names none, but Dial's data do.
func called(caller, other *ami.Message) (fits int) {
	app := caller.Get("Application")
	if !slices.Contains(callingApplications, app) || strings.HasPrefix(other.Get("Application"), "App") && other.Get("Application") != "App"+app {
		return 0
	}
	if caller.Get("Linkedid") == other.Get("Linkedid") {
		fits++
	}
	if n := caller.Get("CallerIDNum"); n != "" && n == other.Get("ConnectedLineNum") && caller.Get("ConnectedLineNum") == other.Get("CallerIDNum") {
		fits += 2
	}
	if fits == 0 && runsNothing(other) { // Dial gives its targets AppDial, and its data fit every channel of a trunk
		return 0
	}
	if to, _ := split(other.Get("Channel")); app == "Dial" && dials(caller.Get("Data"), to) != "" {
		fits += 1 + 3*min(fits, 1) // alone it is the weakest evidence: several callers may dial one phone
	}
	return fits
}

// dials returns the entry of Dial's arguments, Local/1010@group/n&PJSIP/5550142@trunk,30,tT, that
// calls the endpoint with the dial string to; empty if there is none.
func dials(data, to string) string {
	data, _, _ = strings.Cut(data, ",")
	tech, endpoint, _ := strings.Cut(to, "/")
	for x := range strings.SplitSeq(data, "&") {
		if x == to || strings.HasPrefix(x, to+"/") || strings.HasPrefix(x, tech+"/") && strings.HasSuffix(x, "@"+endpoint) {
			return x
		}
	}
	return ""
}

// isHeld reports whether another party holds the channel of a row.
func isHeld(m *ami.Message) bool { return has(m, "CHANNEL(onhold)=1") }

func has(m *ami.Message, variable string) bool {
	return slices.ContainsFunc(m.Headers, func(h ami.Header) bool { return h.Key == "Variable" && h.Value == variable })
}

// answeredInSubroutine returns the rows of the channel list with those of called channels corrected
// that run a subroutine of Dial, such as a confirmation prompt. They would pass for callers.
func answeredInSubroutine(rows []*ami.Message) (corrected []*ami.Message, ids []string) {
	dialling := make(map[string][]*ami.Message) // by Linkedid
	for _, m := range rows {
		if m.Get("Application") == "Dial" && m.Get("BridgeID") == "" {
			dialling[m.Get("Linkedid")] = append(dialling[m.Get("Linkedid")], m)
		}
	}
	corrected = slices.Clone(rows)
	for i, m := range rows {
		to, _ := split(m.Get("Channel"))
		calls := func(by *ami.Message) bool {
			return byAge(by.Get("Uniqueid"), m.Get("Uniqueid")) < 0 && dials(by.Get("Data"), to) != ""
		}
		runs := m.Get("ChannelStateDesc") == "Up" && m.Get("BridgeID") == "" && !wasCalled(m) && !strings.HasSuffix(m.Get("Channel"), ";2")
		if runs && slices.ContainsFunc(dialling[m.Get("Linkedid")], calls) {
			// Get returns the first header of a name.
			corrected[i] = &ami.Message{Headers: slices.Insert(slices.Clone(m.Headers), 1, ami.Header{Key: "Application", Value: "AppDial"})}
			ids = append(ids, m.Get("Uniqueid"))
		}
	}
	return corrected, ids
}
