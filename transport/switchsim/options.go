package switchsim

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/eslface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// Options say what switch to simulate. The zero value of each field means its default.
type Options struct {
	// Options say how big the switch is and how its people behave.
	model.Options
	// Place says where the switch lives.
	Place host.Options
	// CSTA says how it speaks CSTA XML, and on which links.
	CSTA cstaface.Options
	// Xsi says how it speaks Xsi, and at which XSPs. With any of them the switch lives by BroadWorks' rules.
	Xsi xsiface.Options
	// AMI says how it speaks Asterisk's Manager Interface, and at which ports.
	AMI amiface.Options
	// ESL says how it serves FreeSWITCH's event socket, and at which ports.
	ESL eslface.Options
	// Control is the listener for HTTP: truth, faults and scripted moves. Without it only Handler serves them.
	Control net.Listener
}

func (o *Options) setDefaults() error {
	o.BroadWorks = o.BroadWorks || len(o.Xsi.XSPs) > 0
	wrong := errors.Join(
		o.Options.SetDefaults(), o.Place.SetDefaults(), o.CSTA.SetDefaults(), o.Xsi.SetDefaults(), o.AMI.SetDefaults(), o.ESL.SetDefaults(),
		model.BadIf(len(o.CSTA.Links)+len(o.Xsi.XSPs)+len(o.AMI.Ports)+len(o.ESL.Ports) == 0, "no link: specify at least one listener"),
	)
	if wrong != nil {
		return fmt.Errorf("configure the simulated switch: %s", strings.ReplaceAll(wrong.Error(), "\n", "; "))
	}
	return nil
}
