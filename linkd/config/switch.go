package config

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/links"
)

// Protocol is what is spoken with a switch.
type Protocol string

// Choices are the protocols that there are.
func (Protocol) Choices() []string { return drivers.All.Names() }

// Switch seeds a switch with its links and DNs.
type Switch struct {
	Name     string   `hcl:"name,label" form:"name"`
	Protocol Protocol `hcl:"protocol" option:"-" default:"csta"`
	Site     string   `hcl:"site" option:"-" form:"name"`   // of its DNs, unless they say otherwise
	Island   string   `hcl:"island" option:"-" form:"name"` // the node that serves it alone while it is cut off
	// PeripheralID is what Cisco's applications call it; 0: it has none.
	PeripheralID uint32 `hcl:"peripheral_id" option:"-" range:"1..4294967294"`
	// Own is what the protocols have of their own: a pointer to a struct, see
	// driver.Protocols.Settings.
	Own            any `hcl:",inline"`
	links.Settings `hcl:",inline"`
	// MonitorRelease is how long a monitor at the switch is kept after its last
	// client.
	MonitorRelease time.Duration `hcl:"monitor_release" option:"-" range:"0s..1h" default:"30s"`
	Links          []Link        `hcl:"link,block"`
	DNs            []DN          `hcl:"dn,block"`
	Ranges         []Range       `hcl:"dn_range,block"`
}

// NewSwitch makes a switch whose settings have their defaults.
func NewSwitch() (s Switch) {
	fresh(reflect.ValueOf(&s).Elem())
	return s
}

// block is the block of the switch's protocol: a pointer to its settings; nil if there is
// none.
func (s *Switch) block() any {
	for _, f := range setting.Fields(reflect.ValueOf(s).Elem()) {
		if f.Block && f.Name == string(s.Protocol) && !f.Value.IsNil() {
			return f.Value.Interface()
		}
	}
	return nil
}

// registers tells whether the switch has DNs whose service comes from registrations, or none at
// all here.
func (s *Switch) registers() bool {
	return len(s.DNs)+len(s.Ranges) == 0 ||
		slices.ContainsFunc(s.DNs, func(dn DN) bool { return dn.ServiceFrom == "register" }) ||
		slices.ContainsFunc(s.Ranges, func(r Range) bool { return r.ServiceFrom == "register" })
}

// Link is one connection to the switch.
type Link struct {
	Name     string `hcl:"name,label" form:"name"`
	Address  string `hcl:"address,required" option:"-" form:"dial"`
	Priority int    `hcl:"priority" option:"-" range:"1..100" default:"1"` // the highest that works is used
	Disabled bool   `hcl:"disabled" option:"-" default:"false"`
	// Keepalive and KeepaliveMisses are this link's own; if they aren't given, those
	// of the switch.
	Keepalive       string `hcl:"keepalive" form:"keepalive"`
	KeepaliveMisses int    `hcl:"keepalive_misses" range:"1..10"`
	// Site is the site with which the link is lost; empty: unknown.
	Site string `hcl:"site" form:"name"`
}

// DN is one device.
type DN struct {
	Number       string   `hcl:"number,label" form:"dn"`
	Kind         string   `hcl:"kind" oneof:"station|acd|route_point|trunk|other" default:"station"`
	Aliases      []string `hcl:"aliases" form:"dn"`
	UserID       string   `hcl:"user_id" form:"text"` // at a BroadWorks, if it is not NUMBER@domain
	ServiceFrom  string   `hcl:"service_from" oneof:"switch|register|client" default:"switch"`
	OwnerClients []string `hcl:"owner_clients" form:"text"` // whose sign-on counts, for service_from = "client"
	Site         string   `hcl:"site" form:"name"`
	DefaultRoute string   `hcl:"default_route" form:"dn"` // of a route point, if no router answers
	// FurtherRoutes are tried in this order if the one before can't take the call.
	FurtherRoutes []string `hcl:"further_routes" form:"dn"`
	DialledAs     []string `hcl:"dialled_as" form:"dialled"` // at other sites
	DisplayName   string   `hcl:"display_name" form:"text"`
	// WrapUp is the wrapuptime of an Asterisk's queue, which AMI does not list. 0: the switch's applies.
	WrapUp time.Duration `hcl:"wrap_up" range:"1s..1h" off:"true" default:"0s"`
}

// Range is a run of numbers of equal length, which need no DN block of their
// own; a DN block inside it says otherwise for its number.
type Range struct {
	From         string   `hcl:"from,required" form:"digits"`
	To           string   `hcl:"to,required" form:"digits"`
	Kind         string   `hcl:"kind" oneof:"station|acd|route_point|trunk|other" default:"station"`
	ServiceFrom  string   `hcl:"service_from" oneof:"switch|register|client" default:"switch"`
	OwnerClients []string `hcl:"owner_clients" form:"text"`
	Site         string   `hcl:"site" form:"name"`
}

// Size is how many numbers a range holds.
func (r Range) Size() int {
	from, _ := strconv.ParseInt(r.From, 10, 64)
	to, _ := strconv.ParseInt(r.To, 10, 64)
	return int(to - from + 1)
}

// Numbers returns every number of a range, with its leading zeros.
func (r Range) Numbers() iter.Seq[string] {
	return func(yield func(string) bool) {
		from, _ := strconv.ParseInt(r.From, 10, 64)
		for i := range r.Size() {
			if !yield(fmt.Sprintf("%0*d", len(r.From), from+int64(i))) {
				return
			}
		}
	}
}
