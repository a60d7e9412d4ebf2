package webhook

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Options are one webhook's settings.
type Options struct {
	Name        string        `hcl:"name,label" form:"name"`
	Switch      string        `hcl:"switch,required" form:"name"`
	Switches    []string      `hcl:"switches" form:"switch" instead:"switch"`
	URL         string        `hcl:"url,required" secret:"true"`
	Format      string        `hcl:"format" oneof:"standard|zammad" default:"standard"`
	SecretFile  string        `hcl:"secret_file" form:"text"`
	CA          string        `hcl:"tls_ca" form:"text"`
	DNs         []string      `hcl:"dns" form:"numbers"`
	Events      []string      `hcl:"events" form:"text"`
	Backlog     int           `hcl:"backlog" range:"50000..4000000" default:"1000000"` // events
	Concurrency int           `hcl:"concurrency" range:"1..256" default:"8"`
	Timeout     time.Duration `hcl:"timeout" range:"1s..1m" default:"15s"`
}

// Parts returns a webhook for each of this one's switches. A part's name is that of its queue: the
// webhook's, and the switch's too if it has several. A queue that exists keeps its name, so a change
// of switch or switches loses no backlog.
func (o *Options) Parts(v *fsm.State) (parts []Options) {
	switches := []string{o.Switch}
	if o.Switches != nil {
		switches = auth.SwitchesIn(v, o.Switches)
	}
	plain, taken := v.Webhook(o.Name)
	for _, sw := range switches {
		part := *o
		if _, exists := v.Webhook(o.Name + "@" + sw); plain.GetSwitch() != sw && (exists || taken || o.Switches != nil) {
			part.Name += "@" + sw
		}
		part.Switch, part.Switches = sw, nil
		parts = append(parts, part)
	}
	return parts
}

// Subscription is what the cluster stores of the webhook.
func (o *Options) Subscription() *fsmpb.Subscription {
	return &fsmpb.Subscription{Switch: o.Switch, Webhook: o.Name, Backlog: uint32(o.Backlog), Filter: o.filter()}
}

// filter selects the events of the webhook's backlog, or is nil for all.
func (o *Options) filter() *fsmpb.EventFilter {
	f := &fsmpb.EventFilter{Dns: o.DNs}
	switch {
	case o.Format == zammad:
		f.Types = appevent.JournalTypes(appevent.Started, appevent.Answered, appevent.Ended)
	case len(o.Events) > 0:
		f.Types = appevent.JournalTypes(append(slices.Clip(o.Events), appevent.Reset)...)
	case len(o.DNs) == 0:
		return nil
	}
	return f
}

// Hold has the single DNs of dns monitored, provisioned or not: see subscriber.Subscriber.Hold.
// It does nothing for several switches, because a DN may exist on only one of them.
func (o *Options) Hold(hold func(client, sw, device string) (release func(), ok bool)) error {
	if o.Switches != nil {
		return nil
	}
	for _, dn := range slices.DeleteFunc(slices.Clone(o.DNs), auth.IsPattern) {
		if _, ok := hold("webhook "+o.Name, o.Switch, dn); !ok {
			return fmt.Errorf("webhook %q lists too many DNs: provision those from %s on", o.Name, dn)
		}
	}
	return nil
}

// Check returns the first invalid setting, and why it is.
func (o *Options) Check() (field any, err error) {
	u, err := url.Parse(o.URL)
	unknown := slices.IndexFunc(o.Events, func(e string) bool { return !slices.Contains(appevent.Types(), e) })
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		field, err = &o.URL, errors.New("url must be an http:// or https:// URL")
	case o.SecretFile == "" && o.Format != zammad:
		field, err = &o.URL, errors.New(`secret_file is missing: write "whsec_" and 32 random bytes in base64 to a file`)
	case unknown >= 0:
		field, err = &o.Events, fmt.Errorf("unknown event %q: use %s", o.Events[unknown], strings.Join(appevent.Types(), ", "))
	case o.Events != nil && (len(o.Events) == 0 || o.Format == zammad):
		field, err = &o.Events, errors.New("events must not be empty, and does not apply to Zammad: omit it for all events")
	case o.DNs != nil && len(o.DNs) == 0:
		field, err = &o.DNs, errors.New("dns is empty: omit it for all DNs")
	default:
		return nil, nil
	}
	return field, fmt.Errorf("webhook %q: %w", o.Name, err)
}

// URLHasSecret reports whether the URL has a credential: Zammad's token, a user, or a query
// parameter that is named like one.
func (o *Options) URLHasSecret() bool {
	u, err := url.Parse(o.URL)
	return o.Format == zammad || err == nil && (u.User != nil || credentialParameter.MatchString(u.RawQuery))
}

var credentialParameter = regexp.MustCompile(`(?i)(token|key|secret|password|sig|signature)=`)

// IgnoresCA reports whether tls_ca is set although the URL has no TLS.
func (o *Options) IgnoresCA() bool {
	u, err := url.Parse(o.URL)
	return o.CA != "" && err == nil && u.Scheme != "https"
}

// CheckFiles is Check for the files that the settings name.
func (o *Options) CheckFiles() (field any, err error) {
	if _, err := o.keys(); err != nil {
		return &o.SecretFile, fmt.Errorf("webhook %q: %w", o.Name, err)
	}
	if o.CA != "" {
		if _, err := tlsfiles.Authorities(o.CA); err != nil {
			return &o.CA, fmt.Errorf("webhook %q: %w", o.Name, err)
		}
	}
	return nil, nil
}

const minKey = 16 // bytes

// keys reads the signing secrets, one per line.
func (o *Options) keys() (keys [][]byte, err error) {
	if o.SecretFile == "" {
		return nil, nil
	}
	text, err := textfile.Read(o.SecretFile)
	if err != nil {
		return nil, fmt.Errorf("read secret_file: %w", err)
	}
	for secret := range strings.FieldsSeq(string(text)) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
		if err != nil || len(key) < minKey {
			keys = nil
			break
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf(`%s: each line must be "whsec_" and at least %d bytes in base64`, o.SecretFile, minKey)
	}
	return keys, nil
}
