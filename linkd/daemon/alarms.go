package daemon

import (
	"os"
	"strings"

	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/internal/syslog"
	"github.com/holdline/holdline/linkd/operator/alarms"
)

// newAlarms builds the alarms, which the leader raises from the findings in the cluster's status.
func newAlarms(env *environment, cluster *group.Group, status statusFunc, failovers failoversFunc) *alarms.Alarms {
	hostname, _ := os.Hostname() // RFC 5424 allows none
	o := alarms.Options{
		Node: env.id, Replica: cluster.Replica(), Propose: cluster.Log().Propose, Judge: status, Failovers: failovers,
		Isolated: cluster.Role().Isolated, Changed: cluster.Role().Changed,
		Host: hostname, Facility: syslog.Daemon, Logger: env.Logger.Named("alarms"),
	}
	settings := env.Config.Alarms
	if digit, local := strings.CutPrefix(settings.Facility, "local"); local {
		o.Facility = syslog.Local0 + int(digit[0]-'0')
	}
	if settings.Syslog != "" {
		o.Send = syslog.Server{URL: settings.Syslog, CA: settings.SyslogCA}.Send
	}
	return alarms.New(o)
}
