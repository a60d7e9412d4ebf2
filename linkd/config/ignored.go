package config

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/drivers/asterisk"
	"github.com/holdline/holdline/linkd/drivers/broadworks"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Ignored is a setting of a switch that is not at its default and has no effect. It is never an
// error, because a node must start with the file of an earlier release.
type Ignored struct {
	Setting string
	PerNode bool   // the setting is in the node's file only
	Text    string // names the switch and the setting
	Remedy  string
	field   any
}

// unmet is a condition under which a setting has no effect.
type unmet struct{ reason, remedy string }

// Ignored lists the switch's settings that have no effect.
func (s *Switch) Ignored() (all []Ignored) {
	if s.cstaSettings() == nil { // it was not made by NewSwitch
		return nil
	}
	note := func(where string, v reflect.Value, unmetBy func(name string) *unmet) {
		defaults := setting.Fields(fresh(reflect.New(v.Type()).Elem()))
		for i, f := range setting.Fields(v) {
			if f.Block || f.Label || f.Name == "" || sameValue(f.Value, defaults[i].Value) {
				continue
			}
			if u := unmetBy(f.Name); u != nil {
				all = append(all, Ignored{
					Setting: f.Name, PerNode: f.Tag.Get("own") != "", Remedy: u.remedy, field: f.Value.Addr().Interface(),
					Text: fmt.Sprintf("%s of switch %q%s has no effect %s", f.Name, s.Name, where, u.reason),
				})
			}
		}
	}
	note("", reflect.ValueOf(s).Elem(), s.unmetInSwitch)
	if b := s.block(); b != nil {
		note("", reflect.ValueOf(b).Elem(), s.unmetInBlock)
	}
	only := func(protocol Protocol, names ...string) func(string) *unmet {
		return func(name string) *unmet {
			if s.Protocol != protocol && slices.Contains(names, name) {
				return s.otherProtocol()
			}
			return nil
		}
	}
	for i := range s.Links {
		note(fmt.Sprintf(", link %q", s.Links[i].Name), reflect.ValueOf(&s.Links[i]).Elem(), only("csta", "keepalive", "keepalive_misses"))
	}
	if i := slices.IndexFunc(s.DNs, func(dn DN) bool { return dn.UserID != "" }); i >= 0 { // one stands for all
		note(fmt.Sprintf(", dn %q", s.DNs[i].Number), reflect.ValueOf(&s.DNs[i]).Elem(), only("broadworks", "user_id"))
	}
	if i := slices.IndexFunc(s.DNs, func(dn DN) bool { return dn.WrapUp != 0 }); i >= 0 {
		note(fmt.Sprintf(", dn %q", s.DNs[i].Number), reflect.ValueOf(&s.DNs[i]).Elem(), only("asterisk", "wrap_up"))
	}
	if i := slices.IndexFunc(s.DNs, func(dn DN) bool { return dn.Kind == "route_point" }); i >= 0 && drivers.All.Named(string(s.Protocol)).NoRoutePoints {
		note(fmt.Sprintf(", dn %q", s.DNs[i].Number), reflect.ValueOf(&s.DNs[i]).Elem(), func(name string) *unmet {
			if name == "kind" {
				return &unmet{fmt.Sprintf("with protocol = %q, which has no route points", s.Protocol), "remove the DN, or make it a queue"}
			}
			return nil
		})
	}
	return all
}

func (s *Switch) otherProtocol() *unmet {
	return &unmet{fmt.Sprintf("with protocol = %q", s.Protocol), "remove it"}
}

func needs(condition string) *unmet {
	return &unmet{"without " + condition, "set that, or remove it"}
}

// unmetInSwitch tells why a setting of the switch block has no effect; nil: it has.
func (s *Switch) unmetInSwitch(name string) *unmet {
	own, softswitch := s.cstaSettings(), drivers.All.Named(string(s.Protocol)).Softswitch
	switch {
	case s.SeparateServers && slices.Contains([]string{"spares", "failback", "failback_after", "restart_delay"}, name):
		return &unmet{"with separate_servers, because all servers are read", "remove it"}
	case name == "failback_after" && s.Failback != "auto":
		return needs(`failback = "auto"`)
	case name == "public_numbers" && !softswitch:
		return s.otherProtocol()
	case s.Protocol == "csta":
		if (name == "session" || name == "application") && own.Association != "explicit" {
			return needs(`association = "explicit"`)
		}
		return nil
	case slices.Contains([]string{"tls", "tls_server_name", "tls_ca", "tls_cert", "tls_key"}, name):
		return s.unmetForTLS(name)
	case name == "trial_associations", name == "trial_monitors":
		return s.otherProtocol()
	case name == "protocol_version" && s.Protocol == "broadworks":
		return &unmet{"outside the broadworks block", "move it there"}
	case name == "application" && softswitch, name == "monitor_lag", named(setting.Fields(reflect.ValueOf(own).Elem()), name).Name != "":
		return s.otherProtocol()
	}
	return nil
}

// unmetForTLS is unmetInSwitch for the TLS settings of a protocol other than CSTA.
func (s *Switch) unmetForTLS(name string) *unmet {
	switch own := s.cstaSettings(); {
	case name == "tls_server_name" && !own.TLS && !s.blockTLS():
		return needs("tls = true")
	case name != "tls_server_name" && !own.TLS:
		return needs("tls = true in the switch block")
	case !s.TLSApplied:
		return &unmet{"until it is applied again, because the release that stored it ignored it",
			"check that the links use the switch's TLS port and that its certificate is valid, then run linkctl apply; or remove it"}
	case name == "tls_key" && own.CertFile == "":
		return needs("tls_cert")
	}
	return nil
}

// unmetInBlock is unmetInSwitch for the protocol's own block.
func (s *Switch) unmetInBlock(name string) *unmet {
	own := s.cstaSettings()
	shared := own.TLS && s.TLSApplied
	switch {
	case name == "ca_file" && !shared && !s.blockTLS():
		return needs("tls = true")
	case name == "ca_file" && shared && own.CAFile != "":
		return &unmet{"together with tls_ca", "remove one of them"}
	case name == "call_audit_rate" && s.block().(*broadworks.Settings).Audit == 0:
		return needs("audit")
	case name == "hot_standby" && s.Standby != "hot":
		return needs(`standby = "hot"`)
	}
	return nil
}

// blockTLS reports whether the protocol's own block asks for TLS.
func (s *Switch) blockTLS() bool {
	switch b := s.block().(type) {
	case *asterisk.Settings:
		return b.TLS
	case *broadworks.Settings:
		return b.TLS
	}
	return false
}

// sharesTLS reports whether the switch block has TLS settings for a protocol other than CSTA.
// They take effect with TLSApplied.
func (s *Switch) sharesTLS() bool {
	own := s.cstaSettings()
	return own != nil && s.Protocol != "csta" && (own.TLS || own.ServerName != "")
}

// checkIgnored puts a file's TLS settings into effect, and warns of the settings that have none.
func (d *decoder) checkIgnored(s *Switch) {
	s.TLSApplied = s.sharesTLS()
	d.warnIgnored(s)
}

func (d *decoder) warnIgnored(s *Switch) {
	for _, x := range s.Ignored() {
		d.warnf(d.at[x.field], "%s: %s", x.Text, x.Remedy)
	}
}

// checkSharedTLSFiles reads the files that sharesTLS needs on this node.
func (d *decoder) checkSharedTLSFiles(s *Switch) {
	if own := s.cstaSettings(); s.sharesTLS() && own.TLS {
		_, err := tlsfiles.Client(own.CAFile, own.CertFile, own.KeyFile)
		d.wrong(d.at[&own.TLS], err)
	}
}

// SetFiles gives the switch a node's paths, as Config.Files returns them.
func (s *Switch) SetFiles(files map[string]string) {
	for _, f := range setting.Fields(reflect.ValueOf(s.cstaSettings()).Elem()) {
		if f.Tag.Get("own") != "" {
			f.Value.SetString(files[f.Name])
		}
	}
}

// cstaSettings returns the CSTA settings, which every switch block can hold.
func (s *Switch) cstaSettings() *cstalink.Settings {
	own := reflect.Indirect(reflect.ValueOf(s.Own))
	for i := 0; own.IsValid() && i < own.NumField(); i++ {
		if settings, ok := own.Field(i).Addr().Interface().(*cstalink.Settings); ok {
			return settings
		}
	}
	return nil
}
