package cstalink

import (
	"context"
	"crypto/tls"
	"time"

	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Protocol is CSTA in XML (ECMA-323) or BER (ECMA-285) over TCP.
func Protocol() driver.Protocol {
	return driver.Protocol{Name: "csta", Settings: Settings{}, Open: open, TraceDecoder: cstamap.TraceDecoder}
}

// Settings are what a switch that speaks CSTA has of its own.
type Settings struct {
	// Profile is the kind of switch. It only selects defaults, when a file is read.
	Profile profile.Name `hcl:"profile"`
	// Edition of ECMA-323 that is spoken with the switch; 0: the one that it speaks.
	Edition csta.Edition `hcl:"edition" range:"3..6" default:"4"`
	Filter  Filter       `hcl:"filter" oneof:"true_blocks|true_passes" words:"filtered-out|wanted" default:"true_blocks"`
	// Association: "implicit" takes the switch's status for one, "explicit" starts an
	// application session (ECMA-354) of length Session, whose timer is reset at a third.
	Association string        `hcl:"association" oneof:"implicit|explicit" default:"implicit"`
	Session     time.Duration `hcl:"session" range:"3s..24h" default:"60s"`
	// Keepalive is the silence after which the switch is asked for its status, and once
	// when events cease; 0: never.
	Keepalive       time.Duration `hcl:"keepalive" range:"1s..10m" off:"true" default:"10s"`
	KeepaliveMisses int           `hcl:"keepalive_misses" range:"1..10" default:"2"` // unanswered ones before the connection is closed
	// Register: ask with SystemRegister to be told of status changes.
	Register bool `option:"system_register" default:"true"`

	// Encoding of the messages; empty is XML. Framing and DeviceIDs apply to BER only.
	Encoding  string          `hcl:"encoding" option:"csta_encoding" oneof:"xml|ber"`
	Framing   cstaber.Framing `hcl:"framing" option:"csta_framing" oneof:"length|hipath|none"`
	DeviceIDs string          `hcl:"device_ids" option:"csta_device_ids" oneof:"digits|number|mixed"`

	// Relay passes the switch's messages to CSTA clients unchanged, and theirs to the switch.
	// The state machine reads it.
	Relay bool `hcl:"relay"`
	// ProtocolVersion is offered in StartApplicationSession in place of the edition's namespace.
	// With BER it is the version that the association offers.
	ProtocolVersion string `hcl:"protocol_version" option:"csta_protocol_version" form:"text"`
	// MonitorPrivate is XML for extensions/privateData/private in MonitorStart.
	MonitorPrivate string `hcl:"monitor_private_data"`
	// CallIDs is the form of the switch's call IDs, which CSTA clients then receive. Empty or
	// "holdline": they receive Holdline's. The state machine reads it.
	CallIDs string `hcl:"call_ids" oneof:"holdline|decimal|two_bytes|four_hex"`
	// ClientResponses: "optional" if the switch's clients may leave its requests unanswered.
	ClientResponses string `hcl:"client_responses" oneof:"required|optional"`
	// StatusInterval is the least time between two SystemStatus that the switch's clients expect.
	StatusInterval time.Duration `hcl:"status_interval" range:"1s..10m" off:"true"`
	// CrossReferences is the form of monitorCrossRefID that the switch's BER clients expect.
	CrossReferences string `hcl:"cross_references" oneof:"holdline|two_bytes"`
	// SessionEscapes: a client's Escape can set something up in the association, such as a heartbeat.
	SessionEscapes bool `hcl:"session_escapes"`
	// EscapeReplies says who receives the Escapes in which the switch continues its response to an Escape.
	EscapeReplies string `hcl:"escape_replies" oneof:"all|asker"`
	// SessionDeviceIDs makes each link request a device ID with GetDeviceId before it first uses it.
	SessionDeviceIDs bool `hcl:"session_device_ids"`
	// SharedDeviceIDs makes each GetDeviceId permit other sessions, such as the standbys', to obtain the ID.
	SharedDeviceIDs bool `hcl:"shared_device_ids"`
	// TLS: the links speak TLS. ServerName is expected in the certificate; empty: the link's host.
	TLS        bool   `hcl:"tls" option:"csta_tls"`
	ServerName string `hcl:"tls_server_name" form:"text"`

	// Each node's own files. They are read when a link is opened and never enter the Raft log.
	LoginFile string `hcl:"login_file" option:"-" own:"true" form:"text"` // XML for applicationSpecificInfo; with BER, name:password
	CAFile    string `hcl:"tls_ca" option:"-" own:"true" form:"text"`     // empty: the system's authorities
	CertFile  string `hcl:"tls_cert" option:"-" own:"true" form:"text"`   // optional client certificate
	KeyFile   string `hcl:"tls_key" option:"-" own:"true" form:"text"`
}

func open(ctx context.Context, l *driver.Link) (driver.Conn, error) {
	s := setting.Of[Settings](l.Options)
	s.LoginFile, s.CAFile, s.CertFile, s.KeyFile = l.Files["login_file"], l.Files["tls_ca"], l.Files["tls_cert"], l.Files["tls_key"]
	nc, err := l.Dial(ctx, l.Address)
	if err != nil {
		return nil, err
	}
	loadTLS := s.loadTLS
	if l.WrapTLS != nil {
		loadTLS = func() (*tls.Config, error) { return l.WrapTLS(s.loadTLS) }
	}
	conn, err := connect(ctx, nc, l.Address, Options{
		Link: l.Name, Settings: s, Limits: l.Limits, ApplicationID: l.Application,
		Device: l.State.ResponsiveDevice, BadFrame: l.CountAnomaly, Logger: l.Logger, Trace: l.Trace, Relay: l.Relay, State: l.State,
	}, loadTLS)
	if err != nil {
		return nil, err
	}
	return conn, nil
}
