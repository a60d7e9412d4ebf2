package diagnose

import (
	"crypto/x509"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appserver"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/diskhealth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/operator/alarms"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Checks examines one running node. All exported fields but Reloaded, File, DiskFault, HistoryReplaced, AppShares and Overload must be set.
type Checks struct {
	Config   *config.Config        // as the node was started
	Reloaded func() *config.Config // Config after the last reload
	File     File
	Node     *node.Node
	Store    *store.Store
	Disk     *diskhealth.Monitor
	Monitors *MonitorResponses
	Names    *dnscache.Cache
	Alarms   *alarms.Alarms
	Webhooks *webhook.Webhooks
	Activity *activity.Register

	DiskFault error            // why an edge runs from memory
	AppShares appserver.Shares // the node's app_listeners report to it

	// HistoryReplaced is when the node last set its data aside because the leader had another history; zero: never.
	HistoryReplaced time.Time

	Waiting   func() []string   // why the node is not ready
	Served    func() *fsm.State // the cluster's state, or the island's
	Links     func() []links.LinkInfo
	Listeners func() []*clients.Listener
	Overload  func() clients.Overload
	Memory    func() process.MemoryLimits

	LinkCertificate func(link string) (*x509.Certificate, error) // may be nil

	compared comparison
	ignored  switchCache[[]config.Ignored]
	siteless switchCache[int]
}

// running is the configuration that is in effect.
func (d *Checks) running() *config.Config {
	if d.Reloaded == nil {
		return d.Config
	}
	return d.Reloaded()
}

// Findings runs every check.
func (d *Checks) Findings() (out []*apipb.Finding) {
	for _, source := range []func() []*apipb.Finding{d.membership, d.stateFindings, d.overloadFindings, d.listenerFindings, d.refusals, d.encodings, d.monitorFindings, d.appFindings, d.clocks, d.diskFindings, d.memoryFindings, d.certificates, d.linkCertificates, d.secretFile, d.dnsFindings, d.ignoredSettings, d.unsentAlarms} {
		out = append(out, source()...)
	}
	return out
}

// replacementShown is how long a replaced history is reported. A ticket for its alarm can take 10 minutes.
const replacementShown = 15 * time.Minute

func (d *Checks) stateFindings() (out []*apipb.Finding) {
	if time.Since(d.HistoryReplaced) < replacementShown {
		out = append(out, finding.HistoryReplaced.New(finding.Degraded, d.Config.Node.ID, "repeat the changes that were made after the images (docs/guides/backup-restore.md)",
			"has set its data aside and joined again, because the voters have returned to an earlier state, as after a restore from disk images"))
	}
	if err := d.Store.Unsaved(); err != nil {
		out = append(out, finding.StateNotSaved.New(finding.Degraded, d.Config.Node.ID, "free disk space under "+d.Config.Node.DataDir+" on that node: the Raft log grows until the disk is full", "cannot write a Raft snapshot: %v", err))
	}
	if doubt := d.Node.Doubt(); doubt != nil {
		out = append(out, finding.StatesDiffer.New(finding.Degraded, "", "restart linkd on that node, so that it reloads its state", "has a state hash mismatch: %v", doubt))
	}
	return out
}

// unsentAlarms is reported by the leader, which alone sends to the syslog server.
func (d *Checks) unsentAlarms() []*apipb.Finding {
	err := d.Alarms.Unsent()
	if err == nil {
		return nil
	}
	return []*apipb.Finding{finding.AlarmsWait.New(finding.Degraded, d.Config.Alarms.Syslog, "check the syslog server, the network path to it, and the alarms block in the node's configuration file",
		"(leader) cannot send alarms to %s: %v", d.Config.Alarms.Syslog, err)}
}

// LogAdvice logs the findings that an operator should see once after a start.
func (d *Checks) LogAdvice(v *fsm.State, log hclog.Logger) {
	if text, todo := d.unknownClients(v); text != "" {
		log.Warn("a listener accepts unknown clients, which can control the switch", "advice", todo)
	}
	for _, edit := range d.IneffectiveEdits(v) {
		log.Warn("this node's configuration file "+edit.Condition, "advice", edit.Remedy)
	}
}
