package profile

import (
	"cmp"
	"regexp"
	"slices"
)

// Name is the value of the setting profile.
type Name string

// Choices lists the names.
func (Name) Choices() (names []string) {
	for _, p := range all {
		names = append(names, string(p.Name))
	}
	return names
}

// Settings maps the names of a switch's settings to their values, as a file has them.
type Settings map[string]string

// Profile is one kind of switch.
type Profile struct {
	Name     Name
	Settings Settings

	ports []string // its default ports
	// sign matches a DN, a call ID or the login of such a switch.
	sign *regexp.Regexp
	// usual: it is the likeliest switch with its encoding and framing if nothing else is known.
	usual bool
	// anyFraming: its framing is not known.
	anyFraming bool
}

var all = []Profile{
	{
		Name: "avaya-aes",
		Settings: Settings{
			"relay": "true", "association": "explicit", "edition": "3", "call_ids": "decimal",
			"session_device_ids": "true", "shared_device_ids": "true",
			"protocol_version": "http://www.ecma-international.org/standards/ecma-323/csta/ed3/priv5",
		},
		ports: []string{"4721", "4722"}, sign: regexp.MustCompile(`www\.avaya\.com/csta|/ed3/priv|^\d+:[\w.-]*:[\w.-]*:\d$`),
	},
	{
		Name:     "eltex-ecss",
		Settings: Settings{"relay": "true", "association": "explicit", "edition": "3"},
		sign:     regexp.MustCompile(`www\.eltex\.org/csta`),
	},
	{
		Name: "hipath-3000",
		Settings: Settings{
			"relay": "true", "encoding": "ber", "framing": "hipath", "standby": "cold", "call_ids": "two_bytes", "client_responses": "optional",
			"cross_references": "two_bytes", "session_escapes": "true",
		},
		ports: []string{"7001"}, usual: true,
	},
	{
		Name:     "mitel-mx-one",
		Settings: Settings{"relay": "true", "association": "explicit"},
		ports:    []string{"8882", "8883"},
	},
	{
		Name:     "openscape-business",
		Settings: Settings{"relay": "true", "encoding": "ber", "standby": "cold"},
		ports:    []string{"8800"}, anyFraming: true,
	},
	{
		Name:     "openscape-voice",
		Settings: Settings{"relay": "true", "edition": "4", "client_responses": "optional"},
		sign:     regexp.MustCompile(`^[0-9A-F]{32}$|www\.siemens\.com/schema/csta`),
	},
	{
		Name: "panasonic-kx",
		Settings: Settings{
			"relay": "true", "encoding": "ber", "standby": "cold", "device_ids": "mixed", "call_ids": "four_hex", "client_responses": "optional",
			"status_interval": "2m", "escape_replies": "asker",
		},
		ports: []string{"33333"}, usual: true,
	},
}

// Of returns the profile with a name; one without settings if there is none.
func Of(name Name) Profile {
	if i := slices.IndexFunc(all, func(p Profile) bool { return p.Name == name }); i >= 0 {
		return all[i]
	}
	return Profile{}
}

// Observed is what a probe knows of a switch.
type Observed struct {
	Configured Name
	Encoding   string // "xml" or "ber"; empty if no association worked
	Framing    string // of BER
	Port       string
	Texts      []string // DNs, call IDs and the login
}

// Recognise returns the profile that fits best, and the reason; no name if none does.
func Recognise(o Observed) (name Name, reason string) {
	tests := []struct {
		reason string
		holds  func(*Profile) bool
	}{
		{"as configured", func(p *Profile) bool { return p.Name == o.Configured }},
		{"by its login, device IDs or call IDs", func(p *Profile) bool { return p.sign != nil && slices.ContainsFunc(o.Texts, p.sign.MatchString) }},
		{"by its port", func(p *Profile) bool { return slices.Contains(p.ports, o.Port) }},
		{"by its encoding and framing only", func(p *Profile) bool { return p.usual && o.Encoding != "" }},
	}
	for _, test := range tests {
		for i := range all {
			if p := &all[i]; p.speaks(o) && test.holds(p) {
				return p.Name, test.reason
			}
		}
	}
	return "", ""
}

// speaks reports whether a profile can have the observed encoding and framing.
func (p *Profile) speaks(o Observed) bool {
	return o.Encoding == "" || o.Encoding == cmp.Or(p.Settings["encoding"], "xml") &&
		(o.Encoding == "xml" || p.anyFraming || o.Framing == cmp.Or(p.Settings["framing"], "length"))
}
