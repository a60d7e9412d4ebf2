package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
)

// Options are the flags of linkd init. Lists are separated by commas or spaces.
type Options struct {
	Dir   string // that receives the files
	From  string // file of an existing node, whose cluster gets more nodes
	Nodes int    // on this host
	// Hosts, Witness and Edges have items of the form [SITE=]HOST[:PORT].
	Hosts   string
	Witness string
	Edges   string
	// HAProxy has the IP addresses of the hosts that run HAProxy for clients.
	HAProxy string
	// Replace is ID[=HOST[:PORT]] of the voter that gets a new host.
	Replace string
	Site    string // of the new nodes that name none
	Switch  string // of the listeners that are added; empty: the only one of From
	Seed
}

// Seed are the options for a new cluster's switch and clients.
type Seed struct {
	Asterisk, FreeSWITCH, CSTA, BroadWorks string // the switch's addresses; at most one is set

	User, PasswordFile, LoginFile string
	TLS                           bool
	CAFile                        string
	Profile, Standby              string
	Context, Domain               string
	DNs, Queues                   string
	QueuesConf                    string // Asterisk's file
	Clients, Listeners            string

	// SameServer is true if all addresses of an Asterisk or FreeSWITCH lead to one server.
	SameServer bool
	// Island requests one switch for each site, which that site's node keeps serving in a partition.
	Island bool
	// HotStandby is the setting hot_standby of a BroadWorks.
	HotStandby bool

	// Trial, TrialAssociations and TrialMonitors are the switch's settings of those names.
	Trial                            bool
	TrialAssociations, TrialMonitors int
	// TestDN is the DN that a CSTA probe monitors first; empty: the first one.
	TestDN string
	// Probe grants or denies permission to connect to the switch; nil: ask at a terminal.
	Probe *bool
}

// ErrInput marks a mistake in the flags or answers.
var ErrInput = errors.New("invalid input")

type inputError string

func (e inputError) Error() string { return string(e) }
func (inputError) Unwrap() error   { return ErrInput }

func invalid(format string, args ...any) error { return inputError(fmt.Sprintf(format, args...)) }

// run is one execution of linkd init.
type run struct {
	Options
	sys *System
	// interview: optional settings are asked for too, because the flags name no switch.
	interview bool
	scratch   string // private directory for the files that the base configuration names
}

// Run writes the nodes' files and prints the next commands. After an error, none of the files exists.
func Run(ctx context.Context, o Options, sys *System) (err error) {
	r := &run{Options: o, sys: sys}
	if r.From != "" {
		return r.extend(ctx)
	}
	if r.Replace+r.Switch != "" {
		return invalid("--replace and --switch apply only with --from")
	}
	if r.interview = r.Asterisk+r.FreeSWITCH+r.CSTA+r.BroadWorks == ""; r.interview && sys.Terminal == nil {
		return invalid("no switch is specified, and there is no terminal to prompt at: use --asterisk, --freeswitch, --csta or --broadworks, as in\n" +
			"  linkd init --asterisk 127.0.0.1 --user USER --password-file FILE --probe")
	}
	if r.scratch, err = os.MkdirTemp("", "linkd-init"); err != nil {
		return err
	}
	defer os.RemoveAll(r.scratch)
	return r.create(ctx)
}

// create sets up a new cluster.
func (r *run) create(ctx context.Context) error {
	l, err := r.askLayout(ctx)
	if err != nil {
		return err
	}
	if err := cmp.Or(l.checkServiceUnused(r.sys), r.checkUnused(l)); err != nil {
		return err
	}
	d := &draft{run: r, layout: l, name: switchName}
	for _, step := range []func(context.Context) error{d.askSwitch, d.askLogin, d.askClients, d.splitBySite, d.examineSwitches, d.askProtection} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	for _, sw := range d.switches() {
		sw.printTopology()
	}
	path, c, err := d.check()
	if err != nil {
		return err
	}
	base, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	base, err = trustProxies(base, c, d.layout.proxies)
	if err != nil {
		return err
	}
	extra, err := d.layout.proxyFiles(c)
	if err != nil {
		return err
	}
	if d.protocol == asterisk {
		extra = append(extra, file{d.layout.managerConf(), []byte(d.managerSection(ctx, d.secretLine()))})
	}
	if err := r.write(ctx, d.layout, base, extra); err != nil {
		return err
	}
	d.printUse(c)
	d.printUnknownLinkSites()
	d.printNext(ctx)
	return nil
}

func (r *run) printf(format string, args ...any) { fmt.Fprintf(r.sys.Out, format, args...) }

// list splits a flag or an answer into its items.
func list(text string) []string {
	return strings.Fields(strings.ReplaceAll(text, ",", " "))
}

// without returns a copy of a list that lacks some items.
func without(all []string, unwanted ...string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(item string) bool { return slices.Contains(unwanted, item) })
}

// withoutPositions turns errors in a generated file into errors in the input, since the user has not seen the file.
func withoutPositions(err error) error {
	errs, ok := errors.AsType[config.Errors](err)
	if !ok {
		return err
	}
	var lines []string
	for _, e := range errs {
		lines = append(lines, e.Text)
	}
	return inputError(strings.Join(lines, "\n"))
}
