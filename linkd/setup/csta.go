package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// probeListen is how long the probe collects events, whose call IDs can identify the switch.
const probeListen = 2 * time.Second

var berEncoding = probe.Setting{Name: "encoding", Value: config.Quote("ber")}

// switchSettings are the probe's recommendations, or else what follows from the flags.
func (d *draft) switchSettings() (all []probe.Setting) {
	if d.settings != nil {
		return d.settings
	}
	set := func(name, value string) { all = append(all, probe.Setting{Name: name, Value: config.Quote(value)}) }
	if d.Profile != "" {
		set("profile", d.Profile)
	}
	if d.protocol == csta {
		all = append(all, probe.Setting{Name: "relay", Value: "true"})
	}
	if d.hasSeparateServers() {
		all = append(all, probe.Setting{Name: "separate_servers", Value: "true"})
	}
	if d.LoginFile != "" && !d.profileIsBER() {
		text, _ := textfile.Read(d.LoginFile) // the check reports an unreadable file
		if d.Profile != "" || strings.HasPrefix(strings.TrimSpace(string(text)), "<") {
			set("association", "explicit")
		} else {
			set("encoding", "ber")
		}
	}
	if d.Standby != "" {
		set("standby", d.Standby)
	}
	return all
}

// probeCSTA adopts the probe's recommendations. A guessed profile brings settings that the probe has
// not tried, so it is kept only if a second probe works with it.
func (d *draft) probeCSTA(ctx context.Context) error {
	report, err := d.runProbe(ctx, probeListen)
	if err != nil {
		return err
	}
	if d.printf("\n%s\n", report); !report.Usable() {
		return errors.New("the probe found no usable link")
	}
	d.settings = report.Settings()
	if first := d.settings[0]; first.Name == "profile" && first.Value != config.Quote(d.Profile) {
		if again, err := d.runProbe(ctx, 0); errors.Is(err, errCancelled) {
			return err
		} else if err != nil || !again.Usable() {
			d.printf("The switch does not work with profile %s, so the files omit it.\n", first.Value)
			d.settings = slices.Delete(d.settings, 0, 1)
		}
	}
	if d.probedBER() != "" {
		d.printf("The switch uses BER, so the CSTA listeners do too.\n")
	}
	return nil
}

// probedBER returns a listener's lines for the encoding and framing that the probe has found, or "" for XML.
// A client uses those of its present link to the switch.
func (d *draft) probedBER() (lines string) {
	if !slices.Contains(d.settings, berEncoding) {
		return ""
	}
	for _, s := range d.settings {
		if s.Name == "encoding" || s.Name == "framing" {
			lines += fmt.Sprintf("  %s = %s # as the switch\n", s.Name, s.Value)
		}
	}
	return lines
}

// printOtherEncodings names the XML listeners of BER switches. Only a probe changes a listener's encoding,
// so that a script's flags give the same files in every release.
func (d *draft) printOtherEncodings() {
	for _, l := range d.switchListeners() {
		usesBER := l.sw.profileIsBER() || slices.Contains(l.sw.switchSettings(), berEncoding)
		if l.Kind == csta && usesBER && l.sw.settings == nil {
			d.printf("Switch %s uses BER, but its CSTA listener uses XML. For clients that now connect to the switch itself,\n"+
				"set encoding = \"ber\" and the switch's framing in each csta_listener block.\n", l.sw.name)
		}
	}
}

func (d *draft) runProbe(ctx context.Context, listen time.Duration) (*probe.Report, error) {
	_, c, err := d.check()
	if err != nil {
		return nil, err
	}
	if d.TestDN != "" && !probe.CanMonitor(&c.Switches[0], d.TestDN) {
		return nil, invalid("--test-dn is %q: name one of the DNs of --dns", d.TestDN)
	}
	report := probe.Run(ctx, probe.Options{Switch: &c.Switches[0], Nodes: len(d.layout.voters()), Listen: listen, TestDN: d.TestDN, Dial: d.sys.dial})
	if ctx.Err() != nil {
		return nil, errCancelled
	}
	return report, nil
}
