package asterisk

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/ami"
)

var _ driver.PasswordSettings = (*Settings)(nil)

// Protocol is Asterisk's Manager Interface.
func Protocol() driver.Protocol {
	return driver.Protocol{Name: "asterisk", Softswitch: true, GlobalQueues: true, Settings: (*Settings)(nil), Open: open, Discover: discover, TraceDecoder: traceDecoder}
}

// Settings are what an Asterisk has of its own.
type Settings struct {
	User string `hcl:"user,required" option:"ami_user" form:"text"` // of manager.conf
	// PasswordFile holds the user's secret, and nothing else. It is the node's own.
	PasswordFile string `hcl:"password_file" option:"-" own:"true" form:"text"`
	// Context is where the numbers that clients dial are looked up.
	Context string `hcl:"context" option:"ami_context" form:"text" default:"from-internal"`
	// PhoneContexts makes a PJSIP station's requests use its endpoint's context instead.
	PhoneContexts bool   `hcl:"phone_contexts" option:"ami_phone_contexts"`
	TLS           bool   `hcl:"tls" option:"ami_tls" default:"false"`
	CA            string `hcl:"ca_file" option:"ami_ca_file" form:"text"` // who signed its certificate; empty: the system's
	// WrapUp is the wrapuptime of the queues whose DNs have none. AMI lists only a member's own.
	WrapUp time.Duration `hcl:"wrap_up" option:"ami_wrap_up" range:"1s..1h" off:"true" default:"0s"`
	// Notify says that phones obey a NOTIFY that asks them to talk or to hold.
	Notify bool `hcl:"notify" option:"ami_notify" default:"false"`
	// MemberInterface and MemberStateInterface are the interfaces with which a client logs a DN on to
	// a queue; {dn} stands for the DN. Empty: those of its other queues, or its endpoint.
	MemberInterface      string `hcl:"member_interface" option:"ami_member_interface" form:"member"`
	MemberStateInterface string `hcl:"member_state_interface" option:"ami_member_state_interface" form:"member"`
	// Prompts are the sound files that PlayMessage may play, as name=file.
	Prompts setting.List `hcl:"prompts" option:"ami_prompts" form:"sound"`
	// Variables are the channel variables that are a call's attached data.
	Variables setting.List `hcl:"variables" option:"ami_variables" form:"variable"`
	// AgentIDs makes a queue member's name its agent ID, instead of its DN.
	AgentIDs bool `hcl:"agent_ids" option:"ami_agent_ids"`
}

// PasswordPath implements driver.PasswordSettings.
func (s *Settings) PasswordPath() string { return s.PasswordFile }

func open(ctx context.Context, l *driver.Link) (driver.Conn, error) {
	password, err := l.Password()
	if err != nil {
		return nil, fmt.Errorf("password for switch %s: %w", l.Switch, err)
	}
	own := setting.Of[Settings](l.Options)
	o := ami.Options{User: own.User, Secret: password, Classes: classes, WriteTimeout: l.WriteTimeout}
	if o.TLS, err = l.TLS(own.TLS, own.CA); err != nil {
		return nil, err
	}
	if o.TLS != nil && o.TLS.ServerName == "" {
		if o.TLS.ServerName, _, err = net.SplitHostPort(l.Address); err != nil {
			return nil, err
		}
	}
	c := newConn(l, &own)
	err = c.join(ctx, o)
	if err != nil {
		c.Close()
		return nil, err
	}
	setup, cancel := softswitch.SetupContext(ctx)
	defer cancel()
	if err := c.start(setup); err != nil {
		c.Close()
		return nil, fmt.Errorf("link %s: %w", l.Name, err)
	}
	return c, nil
}
