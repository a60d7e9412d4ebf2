package provision

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"google.golang.org/protobuf/proto"
)

// words has the values of an enumeration as a file writes them.
type words[E ~int32] map[E]string

var (
	kindWords        = wordsOf[fsmpb.DeviceKind](fsmpb.DeviceKind_name, "")
	serviceFromWords = wordsOf[fsmpb.ServiceFrom](fsmpb.ServiceFrom_name, "FROM_")
)

func wordsOf[E ~int32](names map[int32]string, prefix string) words[E] {
	all := make(words[E])
	for value, name := range names {
		all[E(value)] = strings.ToLower(strings.TrimPrefix(name, prefix))
	}
	return all
}

// of returns a value's word, or the number of one that this release lacks.
func (w words[E]) of(value E) string {
	if word, ok := w[value]; ok {
		return word
	}
	return strconv.Itoa(int(value))
}

// dnOf converts a stored device to its block in a file.
func dnOf(d *fsmpb.DeviceSetup) config.DN {
	aliases, user := xsiusers.Split(d.Aliases)
	return config.DN{
		Number: d.Id, Kind: kindWords.of(d.Kind), Aliases: aliases, UserID: user, ServiceFrom: serviceFromWords.of(d.ServiceFrom),
		OwnerClients: d.OwnerClients, Site: d.Site, DefaultRoute: d.DefaultRoute, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName,
		WrapUp: time.Duration(d.WrapUpMs) * time.Millisecond,
	}
}

// CheckDevice returns the warnings that apply would give for a device, or an error if its
// block in an export would be too large to restore.
func CheckDevice(d *fsmpb.DeviceSetup) (warnings []string, err error) {
	const worstExpansion = 8 // a control character is written as \u0000
	dn := dnOf(d)
	if proto.Size(d)*worstExpansion > config.MaxDNBytes && dn.Size() > config.MaxDNBytes {
		return nil, fmt.Errorf("the settings of one DN are limited to %d KiB", config.MaxDNBytes>>10)
	}
	return dn.Warnings(), nil
}
