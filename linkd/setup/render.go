package setup

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

const secretName = "secret"

//go:embed linkd.hcl.tmpl
var baseTemplate string

var settingComments = map[string]string{
	"profile":          "defaults for this product (docs/guides/csta.md)",
	"relay":            "CSTA clients receive the switch's own messages",
	"separate_servers": "each link is a server with its own calls (docs/guides/redundant-pbx.md)",
	"trial":            "changes nothing at the switch until linkctl trial end (docs/getting-started/install.md)",
	"standby":          "only hot standby fails over without a gap (docs/reference/links.md)",
}

// render returns the base configuration, and writes the secret and the credentials that it names.
func (d *draft) render() ([]byte, error) {
	secretFile := filepath.Join(d.scratch, secretName)
	if err := os.WriteFile(secretFile, []byte(secret.New()+"\n"), 0o600); err != nil {
		return nil, err
	}
	var switches []map[string]any
	for _, sw := range d.switches() {
		values, err := sw.switchValues()
		if err != nil {
			return nil, err
		}
		switches = append(switches, values)
	}
	var listeners []string
	for _, l := range d.switchListeners() {
		listeners = append(listeners, l.Block(l.name, l.sw.name))
	}
	t, err := template.New(fileName).Option("missingkey=error").Funcs(template.FuncMap{
		"quote": config.Quote, "quoteAll": quoteAll, "comment": func(name string) string { return settingComments[name] },
	}).Parse(baseTemplate)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = t.Execute(&text, map[string]any{
		"DataDir": serviceData, "SecretFile": secretFile, "Listeners": listeners, "Clients": d.clients,
		"AppClient": appClient, "HasAppClient": d.hasAppClient(), "Switches": switches,
	})
	return text.Bytes(), err
}

// switchValues returns the values of the template's switch block, and writes its credential.
func (d *draft) switchValues() (map[string]any, error) {
	credentialFile := d.LoginFile
	if d.password != "" {
		credentialFile = filepath.Join(d.scratch, d.name+".credential")
		if err := os.WriteFile(credentialFile, []byte(d.credential()+"\n"), 0o600); err != nil {
			return nil, err
		}
	}
	var links []config.Link
	for i, address := range d.links {
		links = append(links, config.Link{Name: fmt.Sprint(d.name, "-", i+1), Address: address, Site: d.linkSites[i], Priority: len(d.links) - i})
	}
	context, domain := d.Context, d.Domain
	switch d.protocol {
	case asterisk:
		context = cmp.Or(append(list(d.Context), d.phoneContext, "from-internal")...)
	case freeswitch:
		domain = cmp.Or(domain, undecidedDomain)
	}
	return map[string]any{
		"Name": d.name, "Protocol": d.protocol, "Settings": slices.Concat(d.switchSettings(), d.trialSettings()), "TLS": d.TLS, "CAFile": d.CAFile,
		"User": d.User, "CredentialFile": credentialFile, "Context": context, "Domain": domain,
		"Links": links, "Ranges": d.ranges, "DNs": d.dns, "Dialplan": d.dialplan, "HotStandby": d.HotStandby,
		"PhoneContexts":   d.protocol == asterisk && d.loggedIn, // only a login reports a module that it lacks
		"SeparateServers": d.hasSeparateServers(), "Site": d.site, "Island": d.island,
	}, nil
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = config.Quote(text)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
