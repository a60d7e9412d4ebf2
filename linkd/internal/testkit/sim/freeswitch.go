package sim

import (
	"errors"
	"net"
	"time"

	"github.com/holdline/holdline/linkd/internal/testkit/fixture"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// attXferConsultations have the steps that FreeSWITCH's att_xfer allows: it cannot alternate, and
// transfers only after the answer.
var attXferConsultations = [][]deskStep{
	{consult, answer, {"TransferCall", transferred}},
	{consult, answer, {"ConferenceCall", conferenced}},
	{consult, {"ReconnectCall", talking}, consult, answer, {"ReconnectCall", talking}, consult, answer, {"TransferCall", transferred}},
}

// setUpFreeSWITCH lets a channel's events change places with even seeds, and adds a second tenant to a third of them.
func setUpFreeSWITCH(d *domain, o switchsim.Options, ports []net.Listener) error {
	settings, err := fixture.FreeSWITCHSettings(d.o.Dir, "pbx.example", "secret")
	o.ESL.Ports, o.ESL.Threads, o.ESL.TwoTenants = ports, d.o.Seed%2 == 0, d.o.Seed%3 == 1
	return errors.Join(err, d.setUpEmulated(o, settings))
}

func freeSWITCHTruth(s *switchsim.Switch) []model.Party { return s.ESL().Parties() }

// restartFreeSWITCH recovers the bridged calls in odd variants.
func restartFreeSWITCH(d *domain, down time.Duration, variant int) error {
	if variant%2 == 0 {
		return restartAsterisk(d, down, variant)
	}
	d.judge.Restarted()
	return d.pbx.Break(host.Fault{Kind: "recover", Seconds: down.Seconds()})
}
