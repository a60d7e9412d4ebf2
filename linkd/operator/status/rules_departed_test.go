package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

var departureCommands = map[string]*fsmpb.Command{
	"departure": {Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: &fsmpb.ChangeAlarms{Term: 1, Raise: []*fsm.Alarm{{Name: "clients_unserved", Object: "pbx", Text: departed}}}}},
	"west":      {Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "west"}}}},
	"trial":     {Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Settings: []*fsmpb.Option{{Name: "trial", Value: "true"}}}}}},
	"only-west": {Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "ts", Addresses: []string{"192.0.2.1"}, Switches: []string{"west"}}}}},
}

// leftListenerOf lets the edge remember a session of client ts on a switch.
func leftListenerOf(sw string) func(*apipb.StatusResponse) {
	return func(r *apipb.StatusResponse) {
		MemberOf(r, "e1").Listeners = []*apipb.ListenerInfo{{Name: "csta", Switches: []string{sw}}}
		r.Clients = []*apipb.ClientStatus{{Name: "ts", Configured: true, Kind: "csta", State: clientAway, Node: "e1", Listener: "csta"}}
	}
}

func refuseEverywhere(addresses ...string) func(*apipb.StatusResponse) {
	return func(r *apipb.StatusResponse) {
		for _, m := range r.Members {
			for _, address := range addresses {
				m.Findings = append(m.Findings, finding.ClientRefused.New(finding.Degraded, address, "add it", "refuses %s", address))
			}
		}
	}
}

func TestDepartureNeedsAWorkingSwitchThatRequiredClientsHaveUsed(t *testing.T) {
	for name, c := range map[string]struct{ commands, changes, want string }{
		"served":                       {"add session on-edge", "at-e1", ""},
		"never used":                   {"add", "", ""},
		"only refused so far":          {"add", "refused", ""},
		"disconnected":                 {"add session on-edge", "ts-gone", "pbx"},
		"behind a firewall":            {"add session on-edge", "at-e1 ts-silent ts-gone", "pbx"},
		"on a drained edge":            {"add session on-edge", "at-e1 e1-drained", "pbx"},
		"its session has ended":        {"add", "ts-left", "pbx"},
		"all monitors are refused":     {"add", "ts-unmonitored", "pbx"},
		"its session has no monitor":   {"add session on-edge", "ts-unmonitored ts-gone", "pbx"},
		"optional and refused":         {"optional", "ts-unmonitored", ""},
		"only its alarm remains":       {"add alarm", "", "pbx"},
		"its peer is served":           {"add session on-edge session second", "at-n2 ts-gone", ""},
		"optional":                     {"optional session on-edge", "ts-gone", ""},
		"on trial":                     {"add session on-edge trial", "ts-gone", ""},
		"the switch is down":           {"add session on-edge", "ts-gone pbx-down", ""},
		"the switch is silent":         {"add session on-edge", "ts-gone pbx-silent", ""},
		"it has used one of two":       {"add west session on-edge", "with-west ts-gone", "pbx"},
		"a node remembers which":       {"add west", "with-west left-west", "west"},
		"no node remembers which":      {"add west alarm", "with-west", ""},
		"it may no longer use the one": {"west only-west", "with-west ts-left", "west"},
	} {
		t.Run(name, func(t *testing.T) {
			r := judged(t, c.commands, c.changes)
			got := ""
			for _, f := range r.Verdict.Pending {
				if finding.ClientsUnserved.Matches(f) {
					got += f.Object
				}
			}
			if got != c.want || r.Service != finding.OK {
				t.Errorf("the service is %s with %q pending, want ok with %q", r.Service, got, c.want)
			}
			if sentence := r.Survival.Text; strings.HasPrefix(sentence, "No required client") != (c.want != "") {
				t.Errorf("the first sentence is %q", sentence)
			}
		})
	}
}

func TestDepartureChangesNoExitStatus(t *testing.T) {
	r := judged(t, "add alarm departure", "")
	if got, want := summary(r), "ok ok unserved [missing unsettled]"; got != want || r.Service != serviceUnserved {
		t.Errorf("got %q and the service %s, want %q", got, r.Service, want)
	}
}

func TestRejectedClientsAreOneProblem(t *testing.T) {
	r := judged(t, "add alarm departure", "refused")
	want := []string{"clients_unserved: client_refused client_refused client_absent"}
	if got := outline(r); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	const sentence = "No required client of switch pbx receives events: the nodes refuse 192.0.2.7 and 192.0.2.8."
	if r.Survival.Text != sentence || r.Verdict.HealthWithClients != finding.Unhealthy {
		t.Errorf("%s  %s", r.Verdict.HealthWithClients, r.Survival.Text)
	}
}

func TestRefusedAddressMayBeThatOfAnAbsentClient(t *testing.T) {
	for changes, want := range map[string]string{
		"refused at-e1":   "add it",
		"refused ts-gone": "if an absent client (ts) connects from there, correct it with linkctl client set --addresses ADDRESS NAME; otherwise, add it",
	} {
		r := judged(t, "add session on-edge", changes)
		for _, f := range r.Findings {
			if finding.ClientRefused.Matches(f) && f.Todo != want {
				t.Errorf("%s: the remedy on %s is %q, want %q", changes, f.Node, f.Todo, want)
			}
		}
	}
}

func TestClientWithoutMonitorsIsOneUnhealthyProblem(t *testing.T) {
	r := judged(t, "add alarm departure", "ts-unmonitored")
	if got, want := outline(r), []string{"clients_unserved: client_absent"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	const sentence = "No required client of switch pbx receives events: every monitor of ts was refused."
	if r.Survival.Text != sentence || r.Verdict.HealthWithClients != finding.Unhealthy {
		t.Errorf("%s  %s", r.Verdict.HealthWithClients, r.Survival.Text)
	}
}
