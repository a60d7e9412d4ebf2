package links

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/links/active"
)

// Standby says what a node keeps open to a switch that it doesn't drive.
type Standby string

// The standby modes.
const (
	// Hot is Warm with the monitors that the leader has: nothing that the switch
	// says while nobody leads is lost.
	Hot Standby = "hot"
	// Warm keeps an associated connection without monitors: on followers to the
	// link in use, on the leader to every link.
	Warm Standby = "warm"
	// Cold keeps none, for switches that allow one association only.
	Cold Standby = "cold"
)

// Settings are what every switch has for its links, whatever it speaks; what only one
// protocol has is its driver's. A link's own options count more than its switch's.
type Settings struct {
	// Application is Holdline's name to a switch that wants one.
	Application string  `hcl:"application" form:"text" default:"holdline"`
	Standby     Standby `hcl:"standby" oneof:"hot|warm|cold" default:"hot"`
	// RequestsPerSecond are of all kinds but keepalives, up to a quarter of it at once; 0:
	// no limit.
	RequestsPerSecond int           `hcl:"requests_per_second" range:"1..100000" off:"true" default:"1000"`
	RequestTimeout    time.Duration `hcl:"request_timeout" range:"100ms..1m" default:"5s"` // for one answer of the switch
	// ConnectTimeout is for TCP and association, and how long a link of a higher
	// priority is waited for.
	ConnectTimeout time.Duration `hcl:"connect_timeout" range:"100ms..1m" default:"2s"`
	ReconnectMax   time.Duration `hcl:"reconnect_max" option:"retry_max" range:"1s..10m" default:"10s"` // the longest wait between two tries
	// ResyncRate is how many devices a second are asked about in a resync.
	ResyncRate int `hcl:"resync_rate" range:"1..10000" default:"100"`
	// Spares is how many working links stay open beside the one that is driven.
	Spares int `hcl:"spares" range:"0..10" default:"1"`
	// Failback: "auto" goes back to a link of a higher priority that has worked for
	// FailbackAfter, "manual" only when told to.
	Failback      string        `hcl:"failback" oneof:"auto|manual" default:"auto"`
	FailbackAfter time.Duration `hcl:"failback_after" range:"1s..24h" default:"1m"`
	// RestartDelay is the pause before a link that failed is tried again while another one
	// works; it doubles with each failure, up to ReconnectMax.
	RestartDelay time.Duration `hcl:"restart_delay" range:"100ms..1h" default:"5s"`
	// CallGap and DeviceGap are the least times between two requests about one call and
	// about one device.
	CallGap   time.Duration `hcl:"call_gap" range:"0s..10s" default:"0s"`
	DeviceGap time.Duration `hcl:"device_gap" range:"0s..10s" default:"0s"`
	// Linger is how long calls are kept when no link works: a length of time, "0", or
	// "forever". The state machine reads it.
	Linger string `hcl:"linger" form:"linger" default:"30s"`
	// StuckCalls: "ask" asks the switch about calls that are quiet for too long.
	StuckCalls string `hcl:"stuck_calls" oneof:"ask|ignore" default:"ask"`
	// MonitorAll keeps a monitor on every provisioned DN, with or without clients. The state
	// machine reads it. Without a default tag it is stored only when set, so nodes of older
	// releases do not see it otherwise.
	MonitorAll bool `hcl:"monitor_all"`
	// MonitorLag is how far a monitor's events can be behind the switch's responses. Like MonitorAll,
	// it is stored only when set.
	MonitorLag time.Duration `hcl:"monitor_lag" range:"0s..5s"`
	// PublicNumbers are the dialled numbers whose calls are this switch's even if they reach no DN. It is
	// stored only when set.
	PublicNumbers setting.List `hcl:"public_numbers" form:"numbers"`

	// Trial keeps the cluster from changing anything at the switch. On CSTA, the whole cluster then takes at
	// most TrialAssociations, and TrialMonitors per DN. The state machine reads all three.
	Trial             bool `hcl:"trial"`
	TrialAssociations int  `hcl:"trial_associations" range:"1..100"`
	TrialMonitors     int  `hcl:"trial_monitors" range:"1..100"`

	// SeparateServers makes each link of a softswitch a server with calls of its own. It is stored only when set.
	SeparateServers bool `hcl:"separate_servers"`
	// Site is the setting of the link block; empty: unknown.
	Site string `option:"site" form:"name"`
	// TLSApplied is driver.TLSApplied. No file has it: reading a file sets it.
	TLSApplied bool `option:"tls_applied"`
	// MaxOutstanding are requests without an answer at once, a quarter of them clients' alone.
	MaxOutstanding int `hcl:"max_outstanding" range:"1..4096" default:"32" sparse:"true"`
	// HandoverEvents are kept while an old leader still reads its link.
	HandoverEvents int `option:"handover_events" range:"1..16777216" default:"65536"`
}

// What nobody sets.
const (
	writeTimeout = 5 * time.Second  // a frame must be written within it
	stallTimeout = 10 * time.Second // facts may wait so long for the log before the link is dropped
)

// limits are what a driver goes by.
func (s *Settings) limits() driver.Limits {
	return driver.Limits{
		Associate: s.ConnectTimeout, RequestTimeout: s.RequestTimeout, WriteTimeout: writeTimeout, MaxOutstanding: s.MaxOutstanding,
		PerSecond: float64(s.RequestsPerSecond), Stall: stallTimeout,
	}
}

// ofActiveLink returns the settings that an active link follows at once.
func (s *Settings) ofActiveLink() active.Settings {
	return active.Settings{CallGap: s.CallGap, DeviceGap: s.DeviceGap, ResyncRate: s.ResyncRate, IgnoreStuckCalls: s.StuckCalls == "ignore"}
}

// settingsOf reads a link's settings. Options that can't be read keep their
// defaults; the error names the first of them.
func settingsOf(drivers driver.Protocols, sw *fsm.Switch, l *fsm.Link) (Settings, error) {
	s := setting.Of[Settings](nil)
	if err := setting.Read(options(sw, l), &s, drivers.Settings()); err != nil {
		return s, fmt.Errorf("switch %s, link %s: %w", sw.GetName(), l.GetName(), err)
	}
	return s, nil
}

// leadersOptions are those that only a switch's leader goes by: no connection is opened anew
// for them. hot_standby is among them because each connection follows it by itself.
var leadersOptions = []string{"resync_rate", "spares", "failback", "failback_after", "restart_delay", "retry_max", "call_gap", "device_gap", "linger", "stuck_calls", "monitor_all", "relay", "public_numbers", "site",
	"trial", "trial_associations", "trial_monitors", "hot_standby"}

// tlsOptions are those that an active link does not keep when they change.
var tlsOptions = []string{"csta_tls", "ami_tls", "ami_ca_file", "tls", "tls_server_name", driver.TLSApplied}

// options are those of a link's switch, then its own.
func options(sw *fsm.Switch, l *fsm.Link) []*fsmpb.Option {
	return slices.Concat(sw.GetSettings(), l.GetSettings())
}
