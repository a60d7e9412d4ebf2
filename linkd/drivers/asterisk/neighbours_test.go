package asterisk

import (
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// testdata/neighbours has calls from the tenant acme to the tenant beta, recorded on Asterisk 22.10. Their
// public numbers are 5551 or 5552 and an extension. 5559001 is a customer, and 5559002 a mobile phone.
// The attached data of acme starts with of-a, and that of beta with of-b.

// neighbourFlows has the events of each recording and tenant.
var neighbourFlows = map[string]string{
	"callee-confers@acme": "originated a/101, delivered a/5552102, established a/5552102, cleared a/101, cleared a/5552102",
	"callee-confers@beta": "delivered a/102, established a/102, held a/102, originated b/102, delivered b/103, established b/103, " +
		"conferenced a/102, cleared a/103, cleared a/acme-101, cleared a/102",
	"callee-consults@acme": "originated a/101, delivered a/5552600, established a/5552600, held a/101, retrieved a/101, held a/101, retrieved a/101, " +
		"cleared a/5552600, cleared a/101",
	"callee-consults@beta": "queued a/600, delivered a/102, established a/102, diverted a/600, held a/102, originated b/102, delivered b/5559002, " +
		"established b/5559002, transferred a/102, cleared a/5559002, cleared a/acme-101",
	"callee-transfers@acme": "originated a/101, delivered a/5552102, established a/5552102, cleared a/101, cleared a/5552102",
	"callee-transfers@beta": "delivered a/102, established a/102, held a/102, originated b/102, delivered b/103, established b/103, retrieved a/102, " +
		"transferred a/102, transferred a/103, delivered a/5559002, established a/5559002, cleared a/acme-101, cleared a/5559002",
	"caller-consults@acme": "originated a/101, delivered a/5552102, established a/5552102, held a/101, originated b/101, delivered b/5559002, " +
		"established b/5559002, transferred a/101, cleared a/5552102, cleared a/5559002",
	"caller-consults@beta": "delivered a/102, established a/102, cleared a/102, cleared a/acme-101",
	"caller-transfers@acme": "originated a/101, delivered a/5552102, established a/5552102, transferred a/101, delivered a/5559002, " +
		"established a/5559002, cleared a/5559002, cleared a/5552102",
	"caller-transfers@beta": "delivered a/102, established a/102, cleared a/acme-101, cleared a/102",
	"click-to-call@acme":    "service_initiated a/101, originated a/101, delivered a/5552102, established a/5552102, cleared a/5552102, cleared a/101",
	"click-to-call@beta": "delivered a/102, established a/102, held a/102, retrieved a/102, transferred a/102, delivered a/103, established a/103, " +
		"cleared a/103, cleared a/acme-101",
	"customer-attended@acme": "delivered a/101, established a/101, held a/101, originated b/101, delivered b/5552600, established b/5552600, " +
		"transferred a/101, cleared a/5559001, cleared a/5552600",
	"customer-attended@beta": "queued a/600, delivered a/102, established a/102, diverted a/600, cleared a/acme-101, cleared a/102",
	"customer-blind@acme": "delivered a/101, established a/101, transferred a/101, delivered a/5552102, established a/5552102, cleared a/5552102, " +
		"delivered a/103, established a/103, cleared a/5559001, cleared a/103",
	"customer-blind@beta": "delivered a/102, established a/102, transferred a/102, cleared a/5559001",
	"customer-by-phone@acme": "delivered a/101, established a/101, held a/101, originated b/101, delivered b/5552102, established b/5552102, " +
		"retrieved a/101, transferred a/101, cleared a/5552102, cleared a/5559001",
	"customer-by-phone@beta": "delivered a/102, established a/102, cleared a/102, cleared a/acme-101",
	"follow-me@acme":         "delivered a/101, delivered a/5552102, established a/5552102, cleared a/101, cleared a/5552102, cleared a/5559001",
	"follow-me@beta":         "delivered a/102, established a/102, held a/102, retrieved a/102, cleared a/102, cleared a/5559001",
	"room@acme":              "originated a/101, delivered a/5552800, established a/5552800, cleared a/101, cleared a/5552800",
	"room@beta": "originated a/102, established a/800, cleared a/800, established a/5559001, conferenced a/102, cleared a/acme-101, " +
		"cleared a/5559001, cleared a/102",
	"unanswered@acme": "originated a/101, delivered a/5552111, failed a/5552111, cleared a/101, cleared a/5552111, originated b/101, " +
		"delivered b/5552700, cleared b/101, cleared b/5552700, originated c/101, delivered c/5552600, established c/5552600, cleared c/101, cleared c/5552600",
	"unanswered@beta": "delivered a/111, failed a/111, cleared a/acme-101, cleared a/111, delivered b/101, delivered b/102, cleared b/acme-101, " +
		"cleared b/101, cleared b/102, queued c/600, cleared c/acme-101, cleared c/600",
}

// tenantState is the state of one of the two tenants.
type tenantState struct {
	recordedState
	scope
	v     *fsm.State
	sw    string
	level uint32
}

func (s tenantState) device(name string) *fsm.Device {
	d, _ := s.v.Device(s.sw, name)
	return d
}

func (s tenantState) Cluster() (*fsm.State, string)   { return s.v, s.sw }
func (s tenantState) Level() uint32                   { return s.level }
func (s tenantState) DN(name string) string           { return s.device(name).GetId() }
func (s tenantState) Wanted(name string) bool         { return s.device(name) != nil }
func (s tenantState) Aliases(dn string) []string      { return s.device(dn).GetAliases() }
func (s tenantState) Kind(dn string) fsmpb.DeviceKind { return s.device(dn).GetKind() }

// neighbourFlow returns the messages of a flow, and the directory of its tenant.
func neighbourFlow(t *testing.T, flow string, level uint32) (all []*ami.Message, names callgraph.Directory) {
	name, sw, _ := strings.Cut(flow, "@")
	p, public := grouptest.NewPBX(t, level, level), map[string]string{"acme": "5551*", "beta": "5552*"}
	for tenant, numbers := range public {
		devices := []*fsmpb.DeviceSetup{{Id: "600", Kind: fsmpb.DeviceKind_ACD, Aliases: []string{tenant + "-sales"}}}
		for _, dn := range []string{"101", "102", "103", "111"} {
			devices = append(devices, &fsmpb.DeviceSetup{Id: dn, Aliases: []string{tenant + "-" + dn}})
		}
		settings := []*fsmpb.Option{{Name: "ami_context", Value: tenant}, {Name: "public_numbers", Value: numbers}}
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: tenant, Settings: settings}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: tenant, Switch: tenant, Address: "pbx:5038"}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: tenant, Devices: devices}}})
	}
	for block := range strings.SplitSeq(unzip(t, "testdata/neighbours/"+name+".txt.gz"), "\r\n\r\n") {
		m, err := ami.Parse(block)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, m)
	}
	state := tenantState{public: []string{public[sw]}, v: p.View(), sw: sw, level: level}
	return all, directoryOf(state, &Settings{Context: sw, Variables: "ticket"})
}

func unzip(t *testing.T, file string) string {
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// playWithLists passes a recording's events to take, and each set of its lists to listed.
func playWithLists(all []*ami.Message, take func(*ami.Message), listed func(lists)) {
	var l lists
	for _, m := range all {
		switch m.Event() {
		case "Status":
			l.channels = append(l.channels, m)
		case "QueueParams", "QueueMember", "QueueEntry":
			l.queues = append(l.queues, m)
		case "BridgeListItem":
			l.bridges = append(l.bridges, m)
		case "BridgeListComplete":
			listed(l)
			l = lists{}
		default:
			take(m)
		}
	}
}

// leakIn returns the name, number or data of the other tenant that some facts of a flow have, or "".
func leakIn(flow string, facts any) string {
	secrets := "foreign|of-a|acme-sales|acme-10[23]"
	if strings.HasSuffix(flow, "@acme") {
		secrets = "foreign|of-b|beta"
	}
	for _, number := range []string{"5559001", "5559002"} {
		if !strings.Contains(neighbourFlows[flow], number) {
			secrets += "|" + number
		}
	}
	return regexp.MustCompile(secrets).FindString(fmt.Sprint(facts))
}

// Each event is applied to a model that was restored from the checkpoint, as after a failover.
func TestNeighbourIsOneExternalParty(t *testing.T) {
	for flow, want := range neighbourFlows {
		all, names := neighbourFlow(t, flow, fsm.MaxLevel)
		state, writer, s := &notebook{notes: make(map[string]string)}, new(callgraph.Writer), &scene{names: make(map[string]string)}
		leader := loadModel(lists{}, names, nobody)
		playWithLists(all, func(m *ami.Message) {
			p := newModel(names)
			p.Graph, _ = callgraph.Restore(state.notes, names)
			p.Emit = func(f *fsmpb.Fact) {
				if leak := leakIn(flow, f); leak != "" {
					t.Errorf("%s: %s in %v", flow, leak, f)
				}
				if e := f.GetCall(); e.GetVia() != "" && e.Type != fsmpb.EventType_CALL_INFORMATION {
					s.told = append(s.told, strings.Join(strings.Fields(strings.TrimPrefix(s.line(f), "connection_"))[:2], " "))
				}
			}
			p.Take(m)
			leader.Take(m)
			state.apply(writer.Next(leader.Graph, state, 1, "position", false, false))
		}, func(lists) {})
		if got := strings.Join(s.told, ", "); got != want || len(leader.Calls) > 0 {
			t.Errorf("%s leaves %d calls\ngot  %s\nwant %s", flow, len(leader.Calls), got, want)
		}
	}
}

func TestListsHaveTheSameBoundaryAsEvents(t *testing.T) {
	parties := func(p *pbxModel) (list []string) {
		for _, dn := range []string{"101", "102", "103", "600"} {
			for _, c := range p.Snapshot(dn).Calls {
				for _, x := range c.Parties {
					list = append(list, fmt.Sprint(dn, ":", p.DN(x.Device), "=", x.State))
				}
			}
		}
		return slices.Sorted(slices.Values(list))
	}
	for flow := range neighbourFlows {
		all, names := neighbourFlow(t, flow, fsm.MaxLevel)
		p := loadModel(lists{}, names, nobody)
		playWithLists(all, p.Take, func(l lists) {
			loaded := loadModel(l, names, nobody)
			if got, want := parties(loaded), parties(p); !slices.Equal(got, want) || !p.AgreesWith(loaded.Graph) {
				t.Errorf("%s: the lists give %v and contradict the events, which give %v", flow, got, want)
			}
			shown := []any{loaded.FollowedCalls(), loaded.Snapshot("101"), loaded.Snapshot("102")}
			if leak := leakIn(flow, shown); leak != "" {
				t.Errorf("%s: %s in %v", flow, leak, shown)
			}
		})
	}
}

func TestClearingSparesTheNeighboursConference(t *testing.T) {
	for flow, want := range map[string][2]string{ // the channels for ClearCall, and for ClearConnection of 5552102
		"click-to-call@acme":  {"acme-101 beta-102", "beta-102"},
		"callee-confers@acme": {"acme-101", "acme-101"},
	} {
		all, names := neighbourFlow(t, flow, fsm.MaxLevel)
		p := loadModel(lists{}, names, nobody)
		playWithLists(all[:slices.IndexFunc(all, func(m *ami.Message) bool { return m.Event() == "Status" })], p.Take, nil)
		outer := &fsmpb.SwitchConn{Call: p.Snapshot("101").Calls[0].Call, Device: "5552102"}
		for i, service := range []fsmpb.Service{fsmpb.Service_CLEAR_CALL, fsmpb.Service_CLEAR_CONNECTION} {
			task, endpoints := &softswitch.Task{Request: &driver.Request{Params: &fsmpb.Request{Service: service}, First: outer}}, make(map[string]bool)
			for _, c := range task.Channels(p.Graph) {
				endpoints[c.Endpoint] = true
			}
			if got := strings.Join(slices.Sorted(maps.Keys(endpoints)), " "); got != want[i] {
				t.Errorf("%s: %v hangs up %q, want %q", flow, service, got, want[i])
			}
		}
	}
}

// The recordings of a single tenant have many more kinds of call. Here some of their DNs are a neighbour's.
func TestAnyPartyCanBeForeign(t *testing.T) {
	for name := range expected {
		events, _, _ := recorded(t, name)
		for _, foreign := range []string{"1001", "1002", "1001 1002 7001 7002"} {
			t.Run(name+"/"+foreign, func(t *testing.T) {
				s := newScene(t)
				s.put(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "pbx"}}}}})
				s.p.Scope = scope{}
				s.p.Owner = func(name string) callgraph.Side {
					switch {
					case slices.Contains(strings.Fields(foreign), name):
						return callgraph.ForeignSide
					case everybody.DN(name) != "":
						return callgraph.OwnSide
					}
					return callgraph.NoSide
				}
				openVisits := 0
				commit := s.p.Emit
				s.p.Emit = func(f *fsmpb.Fact) {
					if strings.Contains(f.String(), "foreign") || f.GetCall().GetVia() != "" && f.GetCall().Subject.Device == "" {
						t.Errorf("a fact names a foreign party, or none: %v", f)
					}
					if e := f.GetCall(); e.GetType() == fsmpb.EventType_QUEUED && strings.HasPrefix(e.Subject.Device, "70") { // a queue, not a parking space
						openVisits++
					} else if e.GetQueueExit() != 0 {
						openVisits--
					}
					commit(f)
				}
				for _, m := range events {
					s.p.Take(m)
				}
				if openVisits != 0 {
					t.Errorf("%d visits have no stated exit among %q", openVisits, s.told)
				}
				// The model does not know the second unmonitored party of a conversation that a DN joins.
				joinsLate := name == "conference-room" || name == "agent-login-two-calls"
				if v := s.state.View(); v.CallCount() > 0 || v.Counters().Illegal > 0 && !joinsLate {
					t.Errorf("%d calls are left, after %d illegal events among %q", v.CallCount(), v.Counters().Illegal, s.told)
				}
			})
		}
	}
}

func TestPublicNumberInAnUnknownContextSharesNoData(t *testing.T) {
	for _, flow := range []string{"room@acme", "room@beta"} { // the context may be beta's menu, or acme's outbound route
		_, names := neighbourFlow(t, flow, fsm.MaxLevel)
		p := newModel(names)
		headers := map[string]string{"Uniqueid": "1.1", "Channel": "PJSIP/acme-101-01", "ChannelStateDesc": "Ring", "Context": "acme", "Exten": "5552500"}
		p.Take(message("Newchannel", headers))
		maps.Copy(headers, map[string]string{"Context": "unknown", "Variable": "ticket", "Value": "4711"})
		p.Take(message("VarSet", headers))
		if data := p.Calls["1.1"].Variables; len(data) > 0 {
			t.Errorf("%s has %v", flow, data)
		}
	}
}
