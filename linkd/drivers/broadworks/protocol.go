package broadworks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/xsi"
)

var (
	_ driver.PasswordSettings = (*Settings)(nil)
	_ driver.SettingsChecker  = (*Settings)(nil)
)

// Protocol is BroadWorks' Xsi-Events and Xsi-Actions. Without Settings.HotStandby, a failover relies on
// the server to redeliver the events that were not committed.
func Protocol() driver.Protocol {
	return driver.Protocol{Name: "broadworks", LosesCalls: true, Settings: (*Settings)(nil), Open: open, TestLogin: testLogin, TraceDecoder: traceDecoder}
}

// Settings are those of the broadworks block.
type Settings struct {
	User string `hcl:"user,required" form:"text"` // whose channels and subscriptions these are
	// PasswordFile holds the user's password, and nothing else. It is the node's own:
	// it is read when a link is opened, and never goes into the log.
	PasswordFile string `hcl:"password_file" option:"-" own:"true" form:"text"`
	// TokenFile holds a Bearer token, which replaces the password. It is the node's own, and may
	// change at any time.
	TokenFile string `hcl:"token_file" option:"-" own:"true" form:"text"`
	Domain    string `hcl:"domain,required" form:"text"` // of user IDs: device 1000 is user 1000@domain
	TLS       bool   `hcl:"tls" default:"false"`         // speak https
	// Version is X-BroadWorks-Protocol-Version; empty: the server's release.
	Version string `hcl:"protocol_version" form:"text"`
	// Controller is the application controller that is set to ready; empty: none.
	Controller string `hcl:"controller" form:"text"`
	// Packages are the event packages that people are subscribed to, calls first; none:
	// those of defaultPackages.
	Packages []xsi.Package `hcl:"packages" form:"text"`
	// Expires is requested for channels and subscriptions, which are renewed at half of
	// what is granted.
	Expires time.Duration `hcl:"expires" unit:"s" range:"1h..8760h" default:"24h"`
	// Heartbeat is the time between two of a channel: half of the server's eventTimeout.
	Heartbeat time.Duration `hcl:"heartbeat" range:"1s..5m" default:"15s"`
	// Hold is how long a follower keeps an event that comes to it.
	Hold time.Duration `hcl:"hold" range:"250ms..8s" default:"2s"`
	// Audit is the time between two comparisons with the server's list of subscriptions. 0 turns
	// this off, and the audit of live calls too.
	Audit time.Duration `hcl:"audit" range:"10s..24h" off:"true" default:"1m"`
	// CallAuditRate is how many devices with live calls are audited per second; 0: 50. It has no
	// default tag, because nodes of earlier releases reject a stored setting that they do not know.
	CallAuditRate int `hcl:"call_audit_rate" range:"1..1000"`
	// Prompts are the audio files that PlayMessage may play, as name=URL.
	Prompts []string `hcl:"prompts" form:"audio"`
	// Hoteling lets SetAgentState name another user as the agent at a device.
	Hoteling bool `hcl:"hoteling"`
	// GenesysConnector presents hot desking, queue joins and the causes of Stop as Genesys documents
	// them for its CSTA Connector.
	GenesysConnector bool `hcl:"genesys_connector"`
	// HotStandby gives each node its own subscriptions, so that a failover does not depend on redelivery.
	HotStandby bool `hcl:"hot_standby"`
}

var defaultPackages = []xsi.Package{
	xsi.PackageAdvancedCall, xsi.PackageCallCenterAgent, xsi.PackageDoNotDisturb,
	xsi.PackageCallForwardingAlways, xsi.PackageCallForwardingBusy, xsi.PackageCallForwardingNoAnswer,
}

func (s *Settings) personPackages() []xsi.Package {
	if len(s.Packages) == 0 {
		return defaultPackages
	}
	return s.Packages
}

// Check implements driver.SettingsChecker.
func (s *Settings) Check() (field any, err error) {
	if len(s.Packages) > 0 && !strings.HasSuffix(string(s.Packages[0]), " Call") {
		return &s.Packages, fmt.Errorf("the first of packages is %q: it must be \"Basic Call\", \"Standard Call\" or \"Advanced Call\"", s.Packages[0])
	}
	if s.TokenFile != "" && s.PasswordFile != "" {
		return &s.TokenFile, errors.New("token_file and password_file are both set: remove one")
	}
	return nil, nil
}

// PasswordPath implements driver.PasswordSettings.
func (s *Settings) PasswordPath() string { return cmp.Or(s.TokenFile, s.PasswordFile) }

// TokenPath returns the file of the Bearer token; empty if a password is used.
func (s *Settings) TokenPath() string { return s.TokenFile }

// throttleKey finds a server's xsi.Throttle in driver.Link.Memory.
type throttleKey string

func open(ctx context.Context, l *driver.Link) (driver.Conn, error) {
	o := Options{
		Link: l.Name, Settings: setting.Of[Settings](l.Options), Limits: l.Limits, Self: l.Own, Alternatives: l.Alternatives, Dial: l.Dial,
		// All nodes of the cluster have the same channel set, for ever. The interface forbids
		// "/" in IDs.
		SetID:         strings.ReplaceAll("holdline:"+l.Cluster+":"+l.Switch, "/", "_"),
		ApplicationID: l.Application, State: l.State, CountAnomaly: l.CountAnomaly, Logger: l.Logger, Trace: l.Trace, MayObserve: l.MayObserve, Observations: l.Observations,
		node: l.Shared, Siblings: l.Siblings, ReadPassword: l.Password,
	}
	if l.Relay != nil {
		o.Keep = l.Relay.StoreSecrets
	}
	var err error
	if l.TokenFile != "" {
		o.Credentials = xsp.TokenFile(l.TokenFile, l.Logger.With("link", l.Name))
		if _, err = o.Credentials(ctx); err != nil {
			return nil, fmt.Errorf("token for switch %s: %w", l.Switch, err)
		}
	} else if o.Password, err = l.Password(); err != nil {
		return nil, fmt.Errorf("password for switch %s: %w", l.Switch, err)
	}
	if l.Memory != nil { // a back-off also applies to the next connection
		kept, _ := l.Memory.LoadOrStore(throttleKey(l.Address), new(xsi.Throttle))
		o.Throttle = kept.(*xsi.Throttle)
	}
	o.Domain = strings.TrimPrefix(o.Domain, "@")
	o.Packages = o.personPackages()
	if o.TLSConfig, err = l.TLS(o.TLS, ""); err != nil {
		return nil, err
	}
	for _, a := range l.Addresses {
		o.Servers = append(o.Servers, xsp.URL(a, o.TLSConfig))
	}
	conn, err := Open(ctx, o)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// testLogin implements driver.Protocol.TestLogin.
func testLogin(ctx context.Context, l *driver.Link) error {
	if l.TokenFile != "" { // the open connection uses a new token at once
		return nil
	}
	s := setting.Of[Settings](l.Options)
	password, err := l.Password()
	if err != nil {
		return err
	}
	config, err := l.TLS(s.TLS, "")
	if err != nil {
		return err
	}
	o := &xsp.Options{Servers: []string{xsp.URL(l.Address, config)}, Dial: l.Dial, TLSConfig: config, Limits: l.Limits, Version: s.Version, User: s.User}
	return xsp.TestLogin(ctx, o, password)
}
