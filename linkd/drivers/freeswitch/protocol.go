package freeswitch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/esl"
)

var (
	_ driver.PasswordSettings = (*Settings)(nil)
	_ driver.SettingsChecker  = (*Settings)(nil)
)

// Protocol is FreeSWITCH's event socket.
func Protocol() driver.Protocol {
	return driver.Protocol{
		Name: "freeswitch", Softswitch: true, NoRoutePoints: true, Settings: (*Settings)(nil), Open: open, Discover: discover, TraceDecoder: traced,
	}
}

// Settings are those of the block freeswitch.
type Settings struct {
	// Domain is the tenant's SIP domain.
	Domain string `hcl:"domain,required" option:"esl_domain" form:"domain"`
	// Context is where the numbers that clients dial are looked up; empty: the context named after Domain.
	Context string `hcl:"context" option:"esl_context" form:"domain"`
	// PasswordFile holds the event socket's password, and nothing else. It is the node's own.
	PasswordFile string `hcl:"password_file" option:"-" own:"true" form:"text"`
	// Variables are the channel variables that are a call's attached data.
	Variables setting.List `hcl:"variables" option:"esl_variables" form:"variable"`
}

// PasswordPath implements driver.PasswordSettings.
func (s *Settings) PasswordPath() string { return s.PasswordFile }

// isReserved matches the variables that run commands, or by which the driver and the dialplan decide.
var isReserved = regexp.MustCompile(`(?i)^((execute|api)_(on|after|before)_|api_hangup_hook|holdline_|origination_|loopback_|(domain_name|toll_allow)$)`).MatchString

// Check implements driver.SettingsChecker.
func (s *Settings) Check() (field any, err error) {
	if i := slices.IndexFunc(s.Variables.Items(), isReserved); i >= 0 {
		return &s.Variables, fmt.Errorf("variable %s controls FreeSWITCH, so clients must not set it: use another name", s.Variables.Items()[i])
	}
	return nil, nil
}

func open(ctx context.Context, l *driver.Link) (driver.Conn, error) {
	password, err := l.Password()
	if err != nil {
		return nil, fmt.Errorf("password for switch %s: %w", l.Switch, err)
	}
	own := setting.Of[Settings](l.Options)
	own.Context = cmp.Or(own.Context, own.Domain)
	c := newConn(l, &own)
	setup, cancel := softswitch.SetupContext(ctx)
	defer cancel()
	if err = c.join(ctx, setup, password); err == nil {
		err = c.start(setup)
	}
	if err == nil {
		return c, nil
	}
	if c.Close(); errors.Is(err, esl.ErrPassword) {
		return nil, fmt.Errorf("%w: put the password of event_socket.conf.xml into the switch's password_file", driver.ErrDenied)
	}
	return nil, fmt.Errorf("link %s: %w", l.Name, err)
}
