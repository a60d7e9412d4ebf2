package commands

import (
	"fmt"
	"path"
	"slices"
)

// A Path is something that an operator or an application asks of a node. Its texts may have the
// placeholders of site.expand.
type Path struct {
	Name    string
	stage   stage
	action  action
	prepare string // linkctl's arguments, run before each round and not measured
	undo    string // the same after each round
	once    bool   // it is costly, or cannot be repeated
}

// stage is the node on which a path runs.
type stage int

const (
	inCentre     stage = iota
	afterStart         // the centre's node, which is restarted first
	afterRestore       // a new node, which restores the centre's backup first
	afterImport        // a new node, which imports DNs with names first
)

// paths are in the order in which they run.
var paths = slices.Concat(clusterPaths, listPaths, routePaths, controlPaths(), changePaths, []Path{
	{Name: "backup", action: linkctl("backup " + backupFile), once: true},

	{Name: "start", stage: afterStart, action: restart, once: true},
	{Name: "start-resync", stage: afterStart, action: settle, once: true},
	{Name: "first-queues", stage: afterStart, action: get("/v1/queues"), once: true},

	{Name: "restore", stage: afterRestore, action: linkctl("restore --yes " + backupFile), once: true},
	{Name: "start-after-restore", stage: afterRestore, action: restart, once: true},

	{Name: "import", stage: afterImport, action: linkctl("dn import " + importFile), once: true},
	{Name: "import-dry-run", stage: afterImport, action: linkctl("dn import --dry-run " + importFile), once: true},
	{Name: "import-again", stage: afterImport, action: linkctl("dn import " + importFile), once: true},
	{Name: "imported-export", stage: afterImport, action: linkctl("export"), once: true},
	{Name: "imported-apply-dry-run", stage: afterImport, action: linkctl("apply --dry-run all.hcl"), prepare: "export all.hcl", once: true},
	{Name: "imported-client-add", stage: afterImport, action: linkctl("client add --addresses 192.0.2.1 new"), once: true},
	{Name: "imported-dn-set", stage: afterImport, action: linkctl("dn set {dn} display_name=Changed"), once: true},
})

var clusterPaths = []Path{
	{Name: "idle-second", action: idle},
	{Name: "status", action: linkctl("status", exitDegraded)},
	{Name: "members", action: linkctl("members")},
	{Name: "alarms", action: linkctl("alarms", exitDegraded)},
	{Name: "leader-show", action: linkctl("leader show")},
	{Name: "failover-show", action: linkctl("failover show")},
	{Name: "failover-list", action: linkctl("failover list")},
	{Name: "gaps", action: linkctl("gaps")},
	{Name: "links", action: linkctl("links")},
	{Name: "sites", action: linkctl("sites")},
	{Name: "trial", action: linkctl("trial")},
	{Name: "switch-list", action: linkctl("switch list")},
	{Name: "client-list", action: linkctl("client list")},
	{Name: "token-list", action: linkctl("token list")},
	{Name: "sessions", action: linkctl("sessions")},
	{Name: "intents", action: linkctl("intents")},
	{Name: "audit", action: linkctl("audit")},
	{Name: "log-level", action: linkctl("log level")},
	{Name: "resync-dn", action: linkctl("resync --switch pbx0 --device {dn}")},
	{Name: "trace-dn", action: linkctl("trace dn {dn}"), once: true},
	{Name: "trace-call", action: linkctl("trace call {call}"), once: true},
	{Name: "trace-client", action: linkctl("trace client primary0"), once: true},
	{Name: "trace-link", action: linkctl("trace link link0"), once: true},
	{Name: "debug", action: linkctl("debug debug{round}.tar.gz"), once: true},
	{Name: "metrics", action: metrics},
}

var listPaths = []Path{
	{Name: "calls", action: linkctl("calls")},
	{Name: "calls-one", action: linkctl("calls {call}")},
	{Name: "calls-dn", action: linkctl("calls --device {dn}")},
	{Name: "calls-all", action: linkctl("calls --limit 0"), once: true},
	{Name: "calls-all-json", action: linkctl("--json calls --limit 0"), once: true},
	{Name: "dn-list", action: linkctl("dn list")},
	{Name: "dn-list-switch", action: linkctl("dn list --switch pbx0 --limit 0")},
	{Name: "dn-list-all", action: linkctl("dn list --limit 0"), once: true},
	{Name: "dn-list-all-json", action: linkctl("--json dn list --limit 0"), once: true},
	{Name: "dn-show", action: linkctl("dn show {dn}")},
	{Name: "dn-export", action: linkctl("dn export"), once: true},
	{Name: "completion-dn", action: linkctl("completion names dn")},
	{Name: "monitors", action: linkctl("monitors")},
	{Name: "monitors-dn", action: linkctl("monitors --device {dn}")},
	{Name: "monitors-all", action: linkctl("monitors --limit 0"), once: true},
	{Name: "export", action: linkctl("export")},
	{Name: "history", action: linkctl("calls history")},
	{Name: "history-one", action: linkctl("calls history {ended}")},
	{Name: "history-dn", action: linkctl("calls history --dn {dn}")},
	{Name: "history-dn-switch", action: linkctl("calls history --dn {dn} --switch pbx0")},
	{Name: "history-last", action: linkctl("calls history --last 1s")},
	{Name: "history-csv", action: linkctl("calls history --csv --switch pbx0"), once: true},
}

var routePaths = []Path{
	{Name: "get-nodes", action: get("/v1/nodes")},
	{Name: "get-events", action: get("/v1/events?switch=pbx0&dn={dn}")},
	{Name: "get-calls", action: get("/v1/calls"), once: true},
	{Name: "get-calls-dn", action: get("/v1/calls?switch=pbx0&dn={dn}")},
	{Name: "get-call", action: get("/v1/calls/{id}")},
	{Name: "get-agents", action: get("/v1/agents")},
	{Name: "get-agents-dn", action: get("/v1/agents?switch=pbx0&dn={dn}")},
	{Name: "get-queues", action: get("/v1/queues")},
	{Name: "get-ended", action: get("/v1/ended-calls?limit=1000")},
	{Name: "get-ended-dn", action: get("/v1/ended-calls?switch=pbx0&dn={dn}")},
	{Name: "get-ended-number", action: get("/v1/ended-calls?number=%2B494010000007")},
	{Name: "get-ended-called-back", action: get("/v1/ended-calls?switch=pbx0&called_back=true")},
	{Name: "get-ended-csv", action: get("/v1/ended-calls?switch=pbx0&format=csv"), once: true},
	{Name: "get-ended-csv-all", action: get("/v1/ended-calls?format=csv"), once: true},
	{Name: "get-archive", action: get("/v1/archive")},
	{Name: "get-archive-records", action: get("/v1/archive/records?switch=pbx0")},
	{Name: "put-archive-cursor", action: request("PUT", "/v1/archive/cursor?switch=pbx0", `{"cursor":"{cursor}","backlog":1000000}`)},
	{Name: "post-token", action: request("POST", "/v1/tokens?switch=pbx0", `{"dn":"{dn}"}`)},
}

// controlPaths end with a rejection, because the centre's switches have no call control.
func controlPaths() []Path {
	const atDN, toOther, twoCalls = `{"dn":"{dn}"}`, `{"dn":"{dn}","to":"1"}`, `{"dn":"{dn}","call":"{id}"}`
	all := []Path{
		{Name: "post-call", action: control("POST", "/v1/calls?switch=pbx0", toOther)},
		{Name: "put-agent", action: control("PUT", "/v1/agents/{dn}?switch=pbx0", `{"state":"ready"}`)},
		{Name: "patch-data", action: control("PATCH", "/v1/calls/{id}/data", `{"round":"{round}"}`)},
	}
	for _, c := range []struct{ service, body string }{
		{"answer", atDN}, {"hold", atDN}, {"retrieve", atDN}, {"end", atDN},
		{"consult", toOther}, {"transfer", toOther}, {"digits", `{"dn":"{dn}","digits":"1"}`},
		{"conference", twoCalls}, {"alternate", twoCalls}, {"reconnect", twoCalls},
		{"listen", `{"dn":"{dn}","by":"100000"}`}, {"pause-recording", atDN}, {"resume-recording", atDN},
	} {
		all = append(all, Path{Name: "post-" + c.service, action: control("POST", "/v1/calls/{id}/"+c.service, c.body)})
	}
	return all
}

const (
	addClient, removeClient = "client add --addresses 192.0.2.1 new", "client remove --yes new"
	addDN, deleteDN         = "dn add --switch pbx0 99", "dn delete --switch pbx0 99"
	createToken             = "token create --role application {name}"
)

// A change of a link waits for seconds after a failover, so those paths are dry runs.
var changePaths = []Path{
	{Name: "client-add", action: linkctl(addClient), undo: removeClient},
	{Name: "client-set", action: linkctl("client set --may monitor new"), prepare: addClient, undo: removeClient},
	{Name: "client-remove", action: linkctl(removeClient), prepare: addClient},
	{Name: "dn-add", action: linkctl(addDN), undo: deleteDN},
	{Name: "dn-set", action: linkctl("dn set --switch pbx0 {dn} display_name={name}")},
	{Name: "dn-delete", action: linkctl(deleteDN), prepare: addDN},
	{Name: "token-create", action: linkctl(createToken)},
	{Name: "token-renew", action: linkctl("token renew {name}"), prepare: createToken},
	{Name: "token-revoke", action: linkctl("token revoke {name}"), prepare: createToken},
	{Name: "links-enable", action: linkctl("links enable link0")},
	{Name: "links-add", action: linkctl("links add --dry-run --switch pbx0 second {switch}")},
	{Name: "links-move", action: linkctl("links move --dry-run link1 {switch}")},
	{Name: "trial-start", action: linkctl("trial start --dry-run --associations 3 --monitors 3 pbx0")},
	{Name: "trial-end", action: linkctl("trial end --dry-run pbx0")},
	{Name: "switch-remove", action: linkctl("switch remove --dry-run pbx1")},
	{Name: "apply-dry-run", action: linkctl("apply --dry-run all.hcl"), prepare: "export all.hcl"},
	{Name: "calls-erase", action: linkctl("calls erase +494010000001"), once: true},
}

// Select returns the paths that match any pattern of path.Match, in the order in which they run.
func Select(patterns []string) ([]Path, error) {
	chosen := make(map[string]bool)
	for _, pattern := range patterns {
		found := false
		for _, p := range paths {
			if matches, _ := path.Match(pattern, p.Name); matches {
				chosen[p.Name], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("no path matches %q: the paths are %v", pattern, paths)
		}
	}
	for _, p := range paths {
		if chosen[p.Name] {
			for _, name := range prerequisites[p.stage] {
				chosen[name] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return !chosen[p.Name] }), nil
}

// prerequisites are the paths that set up a stage.
var prerequisites = map[stage][]string{
	afterStart:   {"start", "start-resync"},
	afterRestore: {"backup", "restore"},
	afterImport:  {"import"},
}

func (p Path) String() string { return p.Name }
