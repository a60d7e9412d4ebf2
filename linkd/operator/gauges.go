package operator

import (
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/prometheus/client_golang/prometheus"
)

// Gauges are what the status says, as metrics. Each node shows its own copy of the
// state: the leader's counts.
type Gauges struct {
	Replica  Replica
	Leading  func() bool // this node leads and has taken over
	Hears    func() bool // it leads, or hears from a leader
	NoLeader func() *apipb.AlarmInfo
	// DiskStalled is this node's last alarm about a stalled disk, if any. May be nil.
	DiskStalled func() *apipb.AlarmInfo
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("holdline_"+name, help, labels, nil)
}

var (
	leadingDesc  = desc("leading", "1 if this node is the leader.")
	hearsDesc    = desc("hears_leader", "1 if this node is the leader or is in contact with one.")
	appliedDesc  = desc("applied_index", "Last Raft log entry that this node has applied.")
	sessionsDesc = desc("sessions", "Client sessions, including disconnected ones.", "switch")
	callsDesc    = desc("calls", "Active calls.", "switch")
	statusDesc   = desc("switch_status", "1 for the switch's current system status.", "switch", "status")
	doubtDesc    = desc("switch_unverified", "Devices that await a resync.", "switch")
	gapsDesc     = desc("recent_gaps", "Confirmed gaps of the last 24 hours, without local ones.", "switch")
	serverDesc   = desc("server_state", "1 for the current state of each of a switch's separate servers.", "switch", "link", "state")
	onServerDesc = desc("server_calls", "Active calls on each of a switch's separate servers.", "switch", "link")
	dnsDesc      = desc("site_dns", "DNs currently at the site.", "site")
	outDesc      = desc("site_dns_out_of_service", "DNs at the site that are out of service.", "site")
	cutOffDesc   = desc("site_cut_off", "1 if none of the site's nodes is reachable.", "site")
	alarmDesc    = desc("alarm", "1 for each active alarm. Only the leader exports them, except no_leader, which the affected node exports.", "name", "object", "health")
	raisedDesc   = desc("alarms_raised_total", "Alarms raised in the cluster.")
	untoldDesc   = desc("alarms_untold_total", "Alarms that were cleared and discarded before they were fully sent to the syslog server.")
)

// Describe implements prometheus.Collector.
func (g *Gauges) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{leadingDesc, hearsDesc, appliedDesc, sessionsDesc, callsDesc, statusDesc, doubtDesc, gapsDesc, serverDesc, onServerDesc, dnsDesc, outDesc, cutOffDesc, alarmDesc, raisedDesc, untoldDesc} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (g *Gauges) Collect(out chan<- prometheus.Metric) {
	set := func(d *prometheus.Desc, value uint64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), labels...)
	}
	yes := func(b bool) uint64 {
		if b {
			return 1
		}
		return 0
	}
	v := g.Replica.View()
	set(leadingDesc, yes(g.Leading()))
	set(hearsDesc, yes(g.Hears()))
	set(appliedDesc, v.Index())
	if g.Leading() {
		for a := range v.Alarms() {
			if a.ClearedMs == 0 {
				set(alarmDesc, 1, a.Name, a.Object, a.Health)
			}
		}
	}
	for _, own := range localAlarms(g.NoLeader, g.DiskStalled) {
		if own.ClearedMs == 0 {
			set(alarmDesc, 1, own.Name, own.Object, own.Health)
		}
	}
	out <- prometheus.MustNewConstMetric(raisedDesc, prometheus.CounterValue, float64(v.Counters().Alarm))
	out <- prometheus.MustNewConstMetric(untoldDesc, prometheus.CounterValue, float64(v.Counters().AlarmsUntold))
	sessions := make(map[string]uint64)
	for s := range v.Sessions() {
		sessions[s.Switch]++
	}
	for _, s := range status.Switches(v) {
		set(sessionsDesc, sessions[s.Name], s.Name)
		set(callsDesc, s.Calls, s.Name)
		set(statusDesc, 1, s.Name, s.Status)
		set(doubtDesc, s.Unverified, s.Name)
		set(gapsDesc, uint64(status.RecentGaps(v, s.Name, g.Replica.NowMS())), s.Name)
		for _, server := range s.Servers {
			set(serverDesc, 1, s.Name, server.Link, server.State)
			set(onServerDesc, server.Calls, s.Name, server.Link)
		}
	}
	for _, i := range status.Sites(v, nil) {
		set(dnsDesc, uint64(i.Dns), i.Name)
		set(outDesc, uint64(i.OutOfService), i.Name)
		set(cutOffDesc, yes(i.CutOff), i.Name)
	}
}
