package sim

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Protocol is a kind of switch.
type Protocol string

// The protocols.
const (
	XML        Protocol = "xml"
	BER        Protocol = "ber"
	Asterisk   Protocol = "asterisk"
	BroadWorks Protocol = "broadworks"
	FreeSWITCH Protocol = "freeswitch"
)

// protocol has all that differs between the kinds of switch.
type protocol struct {
	csta bool
	// channels says that the driver follows a graph of channels: it sees each call to its end, and a
	// device can join a call without ringing.
	channels bool
	// noRoutes says that the driver has no route points.
	noRoutes bool
	// traits are those that a switch without CSTA can have.
	traits []Trait
	// setUp makes a domain's switch and judge, and adds to its settings.
	setUp func(d *domain, o switchsim.Options, ports []net.Listener) error
	// truth lists the connections that the protocol shows.
	truth func(*switchsim.Switch) []model.Party
	// standbys has the node's address for each open link that receives all events, the active one included.
	standbys func(*domain) []string
	// request returns a service and its parameters that put a number into the switch's request log.
	request func(number string) (service, parameters string)
	// requestService is the switch's name for that request.
	requestService string
	// plain runs a client that keeps one connection to a link, and reports each event. It may be nil.
	plain func(ctx context.Context, c plainClient)
	// restart has the switch lose calls, and be unavailable for a time.
	restart func(d *domain, down time.Duration, variant int) error
}

var protocols = map[Protocol]*protocol{
	XML: {csta: true, plain: plainCSTA, setUp: setUpCSTA, truth: modelTruth, standbys: associations, request: forwardTo, requestService: "SetForwarding", restart: restartCSTA},
	BER: {csta: true, setUp: setUpCSTA, truth: modelTruth, standbys: associations, request: forwardTo, requestService: "SetForwarding", restart: restartCSTA},
	Asterisk: {
		channels: true, plain: plainAMI, traits: []Trait{Warm, Cold, TwoLinks, Restarts, Servers},
		setUp: setUpAsterisk, truth: asteriskTruth, standbys: sessions, request: callTo, requestService: "Originate", restart: restartAsterisk,
	},
	BroadWorks: {
		traits: []Trait{Cold, TwoLinks, Restarts, SlowHeartbeat, OwnSubscriptions, LeastHelpful, LaggingUsers, HotDesking},
		setUp:  setUpBroadWorks, truth: broadWorksTruth, standbys: channels, request: forwardTo, requestService: "CallForwardingBusy", restart: failApplicationServer,
	},
	FreeSWITCH: {
		channels: true, noRoutes: true, plain: plainESL, traits: []Trait{Warm, Cold, TwoLinks, Restarts, Servers},
		setUp: setUpFreeSWITCH, truth: freeSWITCHTruth, standbys: sessions, request: callTo, requestService: "originate", restart: restartFreeSWITCH,
	},
}

// Protocols lists the protocols.
func Protocols() []Protocol { return slices.Sorted(maps.Keys(protocols)) }

// Supported returns those of the traits that a switch of the protocol can have.
func (p Protocol) Supported(traits []Trait) []Trait {
	if protocols[p] == nil || protocols[p].csta {
		return slices.DeleteFunc(slices.Clone(traits), func(t Trait) bool { return t == SlowHeartbeat || t == Servers })
	}
	return slices.DeleteFunc(slices.Clone(traits), func(t Trait) bool { return t != Edge && t != Sites && !slices.Contains(protocols[p].traits, t) })
}

// hotLinks is the number of standbys of a whole cluster with hot standby.
func (p *protocol) hotLinks(nodes, links int) int {
	if p.csta {
		return nodes + links - 1
	}
	return nodes
}

func (o *Options) speaksCSTA() bool { return protocols[cmp.Or(o.Protocol, XML)].csta }

func setUpCSTA(d *domain, o switchsim.Options, ports []net.Listener) (err error) {
	o.CSTA.Links = ports
	d.applyTraits(&o.CSTA)
	if lag := o.CSTA.Variety.LateMonitors; lag > 0 && d.o.has(PacedCalls) {
		o.Pace = lag + paceMargin
	}
	fidelity := streams.Modelled
	product, _ := d.o.product()
	switch d.lag = o.CSTA.Variety.LateMonitors; {
	case product != "":
		fidelity = streams.Relayed
	case d.o.has(Relayed):
		fidelity, o.CSTA.TapEdition = streams.Relayed, 6
		d.o.Settings += "\nrelay = true\nedition = 6"
	}
	j := streams.NewJudge(d.monitored, fidelity)
	j.Lag = d.lag
	if d.judge, o.CSTA.Tap = j, j.Sent; d.o.Protocol == BER {
		d.o.Settings += "\nencoding = \"ber\""
		d.judge, o.CSTA.Tap, o.CSTA.Wrap = berJudge{j}, berJudge{j}.Sent, fixture.AcceptBER
	}
	if product != "" {
		if err := d.setUpProduct(&o.CSTA, j); err != nil {
			return err
		}
	}
	d.pbx, err = switchsim.New(o)
	return err
}

// berJudge compares what BER carries of the events of both sides.
type berJudge struct{ *streams.Judge }

func (j berJudge) Sent(device string, body []byte) {
	if body = fixture.AsBERCarries(body); body != nil {
		j.Judge.Sent(device, body)
	}
}

func (j berJudge) Received(device string, connection int, body []byte) {
	if reduced := fixture.AsBERCarries(body); reduced != nil {
		body = reduced
	}
	j.Judge.Received(device, connection, body)
}

func setUpAsterisk(d *domain, o switchsim.Options, ports []net.Listener) error {
	settings, err := fixture.AsteriskSettings(d.o.Dir, "cti", "secret")
	o.AMI.Ports = ports
	return errors.Join(err, d.setUpEmulated(o, settings))
}

// setUpBroadWorks has the far ends receive half of the transfers first, and half of the
// transferred calls change their tracking IDs. Unless it is slow, the heartbeat finds a dead path
// before the switch gives up on an event.
func setUpBroadWorks(d *domain, o switchsim.Options, ports []net.Listener) error {
	settings, err := fixture.BroadWorksSettings(d.o.Dir)
	if !d.o.has(SlowHeartbeat) {
		settings = strings.Replace(settings, "broadworks {", "broadworks {\nheartbeat = \"3s\"", 1)
	}
	settings = strings.Replace(settings, "broadworks {", "broadworks {"+d.o.broadWorksSettings(), 1)
	o.Xsi.LeastHelpful = d.o.has(LeastHelpful)
	d.o.spreadUsers(&o)
	o.Xsi.RepeatsServices = d.o.has(OwnSubscriptions) // as specified; a standby finds its lost events that way
	// A switch that awaits each user's acknowledgement interleaves the users differently for the control node.
	oneByOne := d.o.Seed%2 == 0 && !d.o.Control
	o.Xsi.XSPs, o.Xsi.OneByOne, o.Xsi.MaxChannels = ports, oneByOne, 2*d.w.o.Nodes*len(ports)
	if err = errors.Join(err, d.setUpEmulated(o, settings)); err != nil {
		return err
	}
	return errors.Join(d.pbx.Break(host.Fault{Kind: "farfirst", Percent: 50}), d.pbx.Break(host.Fault{Kind: "renumber", Percent: 50}))
}

func (d *domain) setUpEmulated(o switchsim.Options, settings string) (err error) {
	if d.o.Settings += "\n" + settings; d.o.has(Cold) {
		d.o.Settings += "\nstandby = \"cold\""
	}
	if d.pbx, err = switchsim.New(o); err != nil {
		return err
	}
	if d.judge == nil { // servers share one
		d.judge = newMoveJudge(d)
	}
	d.pbx.Add(moveListener{d.judge.(*moveJudge), d.pbx})
	return nil
}

func modelTruth(s *switchsim.Switch) (all []model.Party) {
	for _, call := range s.Truth().Calls {
		all = append(all, call.Connections...)
	}
	return all
}

func asteriskTruth(s *switchsim.Switch) (all []model.Party) {
	for _, call := range s.AMI().Calls {
		all = append(all, call.Parts...)
	}
	return all
}

// broadWorksTruth has the model's state of each connection that a user has. A conference's
// controller has several calls for one connection, and a user whose call has failed is connected.
func broadWorksTruth(s *switchsim.Switch) (all []model.Party) {
	for _, user := range s.Xsi().Users {
		states := map[string]model.State{}
		for _, c := range user.Calls {
			s.Look(func() {
				states[c.Call] = model.Connected
				if call := s.Model.Calls.Live(model.ParseCallID(c.Call)); call != nil && call.At(user.Device) != nil {
					states[c.Call] = call.State(user.Device)
				}
			})
		}
		for _, state := range states {
			all = append(all, model.Party{Device: user.Device, State: state})
		}
	}
	return all
}

// associations lists those that have all monitors.
func associations(d *domain) (all []string) {
	for _, a := range d.pbx.CSTA.Associations() {
		if ip, _, _ := strings.Cut(a.Peer, ":"); a.Monitors >= len(d.monitored) && ip != controlIP && ip != plainIP {
			all = append(all, ip)
		}
	}
	return all
}

// sessions lists the AMI or event socket connections. Each receives all events.
func sessions(d *domain) (all []string) {
	for _, m := range d.w.machines {
		d.w.net.each([]route{{switchIP, m.ip}}, func(c *conn) {
			if at := c.far.at.String(); c.broken == nil && c.far.broken == nil && (at == d.linkAddress(0) || at == d.linkAddress(1)) {
				all = append(all, m.ip)
			}
		})
	}
	return all
}

// channels lists each node that has a channel once, because BroadWorks redelivers an event on any of them.
func channels(d *domain) []string {
	if d.o.has(OwnSubscriptions) {
		return coveringChannels(d)
	}
	all := sessions(d)
	if x := d.pbx.Xsi(); len(x.Subscriptions) < len(d.monitored)*(1+d.ports()-d.o.links()) || x.Waiting-x.Delayed > len(d.monitored) {
		return nil // events are not delivered, or wait for their next delivery
	}
	return slices.Compact(all)
}

// restartCSTA keeps the associations in odd variants.
func restartCSTA(d *domain, down time.Duration, variant int) (err error) {
	faults := []host.Fault{{Kind: "crash", Seconds: down.Seconds()}, {Kind: "restart"}}
	if variant%2 == 1 {
		faults = []host.Fault{{Kind: "restart", Seconds: down.Seconds()}}
	}
	d.pbx.Locked(func() {
		for _, f := range faults {
			_, failed := d.pbx.CSTA.Cause(f)
			err = errors.Join(err, failed)
		}
		d.judge.Restarted()
	})
	return err
}

func restartAsterisk(d *domain, down time.Duration, _ int) error {
	d.judge.Restarted()
	return d.pbx.Break(host.Fault{Kind: "crash", Seconds: down.Seconds(), Restart: true})
}

func failApplicationServer(d *domain, _ time.Duration, variant int) error {
	d.judge.Restarted()
	return d.pbx.Break(host.Fault{Kind: "failover", Server: 1 + variant%2, Percent: 30})
}
