package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"time"

	"github.com/holdline/holdline/linkd/apps/appserver"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/clients/ivr"
	"github.com/holdline/holdline/linkd/clients/registrar"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// Config is a node's whole file. Node, TLS, HTTPS, Cluster, Listeners, Cisco, IVRs, Apps, Webhooks, SIP,
// SIPCheck and Alarms are the node's own; Clients, Switches, Limits and Timers seed an empty cluster, but for a few limits.
//
// Package setting says what the tags mean. Durations are written as text like "250ms" or "30s".
type Config struct {
	Node      Node                    `hcl:"node,block,required"`
	TLS       *TLS                    `hcl:"tls,block"`
	HTTPS     *HTTPS                  `hcl:"https,block"`
	Cluster   Cluster                 `hcl:"cluster,block,required"`
	Listeners []cstaserver.Options    `hcl:"csta_listener,block"`
	Cisco     []ciscoserver.Options   `hcl:"cisco_listener,block"`
	IVRs      []ivr.Options           `hcl:"ivr_listener,block"`
	Apps      []appserver.Options     `hcl:"app_listener,block"`
	Webhooks  []webhook.Options       `hcl:"webhook,block"`
	SIP       []registrar.Options     `hcl:"sip_listener,block"`
	SIPCheck  *registrar.CheckOptions `hcl:"sip_check,block"`
	Clients   []auth.Known            `hcl:"client,block"`
	Switches  []Switch                `hcl:"switch,block"`
	Limits    Limits                  `hcl:"limits,block"`
	Timers    Timers                  `hcl:"timers,block"`
	Alarms    Alarms                  `hcl:"alarms,block"`
}

// Node is this node itself.
type Node struct {
	// ID names the node for ever; not its address, nor its disk. Containers that share a file
	// are told apart by the variable.
	ID string `hcl:"id,required" form:"name" env:"HOLDLINE_NODE"`
	// Role: a witness is a voter that drains itself when it starts. An edge serves clients, and never
	// votes or holds a link; whether a node is an edge is fixed when it joins.
	Role string `hcl:"role" oneof:"voter|witness|edge" default:"voter"`
	// Site is the place where the node runs.
	Site string `hcl:"site" form:"name" default:"default"`
	// DataDir holds the Raft log and snapshots; made with mode 0700.
	DataDir string `hcl:"data_dir,required"`
	// LogStore is what keeps the Raft log in DataDir; changed, the log is moved at
	// the next start.
	LogStore string `hcl:"log_store" oneof:"wal|bolt" default:"wal"`
	// RaftListen is the address for all traffic between nodes.
	RaftListen string `hcl:"raft_listen" form:"listen" default:":7400"`
	// RaftAdvertise is how other nodes reach RaftListen. Empty in the file: the
	// address of the peer with this node's ID.
	RaftAdvertise string `hcl:"raft_advertise" form:"dial"`
	// Insecure lets nodes in that show neither the cluster's secret nor a certificate.
	Insecure bool `hcl:"insecure" default:"false"`
	// APIListen is the address of the operators' API.
	APIListen string `hcl:"api_listen" form:"listen" default:":7500"`
	// APISocket is where operators on this host ask: whoever may write to the file may do all.
	// Empty in the file: linkd.sock in DataDir.
	APISocket string `hcl:"api_socket" form:"text"`
	// HTTPListen is the address of health and metrics.
	HTTPListen string `hcl:"http_listen" form:"listen" default:":7600"`
	// Timing is how soon a silent leader is given up; the same on every node.
	Timing string `hcl:"timing" oneof:"lan|standard|metro|wan" default:"standard"`
	// LogLevel is the least severe level that is logged.
	LogLevel string `hcl:"log_level" oneof:"trace|debug|info|warn|error" default:"info"`
	// LogFormat is how log lines are written.
	LogFormat string `hcl:"log_format" oneof:"json|text" default:"json"`
}

// TLS secures all traffic between nodes: every node shows a certificate of one
// authority, whose common name or DNS name is the node ID. Changed files are
// read again without a restart.
type TLS struct {
	Cert string `hcl:"cert,required"` // PEM file, for client and server use
	Key  string `hcl:"key,required"`  // PEM file
	CA   string `hcl:"ca,required"`   // PEM file
}

// HTTPS is what the operators' API and the health port show to whoever wants to see a
// certificate that he trusts elsewhere. Changed files are read again.
type HTTPS struct {
	Cert string `hcl:"cert,required"` // PEM file
	Key  string `hcl:"key,required"`  // PEM file
}

// Cluster is who bootstraps an empty cluster, and whom a new node asks to join.
type Cluster struct {
	// SecretFile holds what all nodes know and nobody else, as linkctl secret new prints
	// it. Without it the secret is in the environment, see SecretVariable.
	SecretFile string `hcl:"secret_file" form:"text"`
	// Placement says whether leadership moves to the node that is nearest to the switches.
	Placement string `hcl:"placement" oneof:"nearest|stay" default:"nearest"`
	// PreferredSite leads whenever one of its nodes can serve as well as any other.
	PreferredSite string `hcl:"preferred_site" form:"name"`
	Peers         []Peer `hcl:"peer,block"`
}

// Peer is one node of the cluster.
type Peer struct {
	ID      string `hcl:"id,label" form:"name"`
	Address string `hcl:"address,required" form:"dial"` // its raft_advertise
}

// Limits bound everything that grows. EntryBytes and HandshakesPending are the
// node's own; the others seed an empty cluster. A limit of 0 grows with the provisioned DNs.
type Limits struct {
	EntryBytes         int   `hcl:"entry_bytes" own:"true" range:"4096..524288" default:"262144"`        // one Raft log entry
	FeedRecords        int   `hcl:"feed_records" range:"1024..4194304" off:"automatic" default:"0"`      // the feed's recent part
	FeedBytes          int64 `hcl:"feed_bytes" range:"1048576..4294967296" off:"automatic" default:"0"`  // the same, in bytes
	Sessions           int   `hcl:"sessions" range:"1..65536" default:"4000"`                            // client sessions of the cluster
	MonitorsPerSession int   `hcl:"monitors_per_session" range:"1..1000000" off:"automatic" default:"0"` // of one client
	Intents            int   `hcl:"intents" range:"16..100000" default:"10000"`                          // requests in progress at once
	CallDataBytes      int   `hcl:"call_data_bytes" range:"256..65536" default:"16384"`                  // correlator, user data and variables of one call
	CallRecords        int   `hcl:"call_records" range:"1000..2000000" default:"50000"`                  // ended calls that each switch's journal keeps
	HandshakesPending  int   `hcl:"handshakes_pending" own:"true" range:"4..10000" default:"64"`         // connections on the Raft port that have not said who they are
}

// Timers are deadlines of the replicated state, in log time.
type Timers struct {
	Tombstone         time.Duration `hcl:"tombstone" range:"1s..1h" default:"60s"`          // a retired call ID is remembered
	UnclaimedMonitors time.Duration `hcl:"unclaimed_monitors" range:"1s..1h" default:"30s"` // kept after their session attached
	Request           time.Duration `hcl:"request" range:"500ms..5m" default:"10s"`         // from a client's request to its outcome
	StuckAlerting     time.Duration `hcl:"stuck_alerting" range:"1s..24h" default:"1m"`     // a connection may ring without an event until the switch is asked
	StuckQueued       time.Duration `hcl:"stuck_queued" range:"1s..24h" default:"10m"`      // the same in a queue
	StuckHeld         time.Duration `hcl:"stuck_held" range:"1s..24h" default:"10m"`        // on hold
	StuckConnected    time.Duration `hcl:"stuck_connected" range:"1s..168h" default:"1h"`   // talking
	RouteReply        time.Duration `hcl:"route_reply" range:"200ms..1m" default:"3s"`      // for a router, if the switch names no time
	// CallRetention is the age at which the records and events of calls are deleted.
	CallRetention time.Duration `hcl:"call_retention" range:"1m..87600h" off:"true" default:"0s"`
}

// Alarms is whom this node tells, while it leads, what needs a person.
type Alarms struct {
	// Syslog is the server; none: alarms are in the log, the metrics and linkctl alarms only.
	Syslog string `hcl:"syslog" form:"syslog"`
	// SyslogCA is a PEM file with the authority of a server that speaks TLS; none: the host's.
	SyslogCA string `hcl:"syslog_ca" form:"text"`
	// Facility is that of the messages.
	Facility string `hcl:"facility" oneof:"daemon|local0|local1|local2|local3|local4|local5|local6|local7" default:"daemon"`
}

// ClientPort is a listener for CTI clients, whatever is spoken there.
type ClientPort struct {
	Block string // that it stands in
	*clients.Place
	*clients.Options
}

// ClientPorts are the listeners for CTI clients: T-Servers' first.
func (c *Config) ClientPorts() (all []ClientPort) {
	for i := range c.Listeners {
		l := &c.Listeners[i]
		all = append(all, ClientPort{"csta_listener", &l.Place, &l.Options})
	}
	for i := range c.Cisco {
		l := &c.Cisco[i]
		all = append(all, ClientPort{"cisco_listener", &l.Place, &l.Options})
	}
	return all
}

// Load reads and checks a file. Its error is of type Errors unless the file
// can't be read.
func Load(path string) (*Config, error) { return load(path) }

func load(path string, further ...func(*decoder, *Config)) (*Config, error) {
	src, err := textfile.Read(path)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return nil, fmt.Errorf("read the configuration: %w", err)
	} else if err != nil {
		at, cause := placeOfError(errors.Unwrap(err))
		return nil, Errors{{path, int(at.line), int(at.column), cause.Error()}}
	}
	return parse(path, src, further...)
}

// Parse checks a file's content; name stands in its errors.
func Parse(name string, src []byte) (*Config, error) { return parse(name, src) }

// parse checks a file's content, and then further if all is well.
func parse(name string, src []byte, further ...func(*decoder, *Config)) (*Config, error) {
	d := newDecoder(context.Background(), name)
	file := d.read(src)
	c := setting.Of[Config](nil)
	read := func(d *decoder, c *Config) { d.body(file, reflect.ValueOf(c).Elem(), "", fileStart) }
	for _, step := range append([]func(*decoder, *Config){read, (*decoder).check, complete}, further...) {
		if len(d.errs) == 0 {
			step(d, &c)
		}
	}
	if len(d.errs) > 0 {
		return nil, d.errs.sorted()
	}
	return &c, nil
}

// complete fills in what follows from other settings.
func complete(d *decoder, c *Config) {
	for i := range c.Listeners {
		if l := &c.Listeners[i]; c.IsEdge() && d.at[&l.Serve] == d.at[l] { // serve is not stated
			l.Serve = clients.ServeAny
		}
	}
	if c.Node.APISocket == "" {
		c.Node.APISocket = filepath.Join(c.Node.DataDir, "linkd.sock")
	}
	if c.Node.RaftAdvertise != "" {
		return
	}
	for _, p := range c.Cluster.Peers {
		if p.ID == c.Node.ID {
			c.Node.RaftAdvertise = p.Address
		}
	}
}
