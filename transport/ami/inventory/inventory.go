package inventory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Lists are the rows of Asterisk's lists, hints first.
type Lists []*ami.Message

// Device is a phone or a queue.
type Device struct {
	Number  string
	Kind    string   // "station" or "acd"
	Aliases []string // endpoints that are not named after the number
	Context string   // of its hint, if it has one
	// DisplayName is a phone's caller ID name, or else its name as a queue member.
	DisplayName string
}

// Read logs in on conn, reads the lists and closes conn. It skips a list whose module is not loaded.
func Read(ctx context.Context, conn net.Conn, o ami.Options) (rows Lists, err error) {
	defer conn.Close()
	o.Classes = []string{"system", "dialplan"}
	client, err := ami.Open(ctx, conn, o)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = client.Close() })()
	go func() { _ = client.Run(func(*ami.Message) {}, func(error) {}) }() // it returns when conn closes, and fails pending actions
	for _, list := range []string{"ExtensionStateList", "DeviceStateList", "QueueStatus"} {
		done := make(chan error, 1)
		if err := client.Ask(ami.NewAction(list), func(a ami.Answer, err error) {
			rows = append(rows, a.Rows...)
			done <- err
		}); err != nil {
			return nil, err
		}
		if err := <-done; err != nil && (!errors.Is(err, ami.ErrRefused) || strings.Contains(err.Error(), "Permission denied")) {
			return nil, fmt.Errorf("%s (the user needs write = reporting): %w", list, err)
		}
	}
	callerIDs, err := readEndpoints(client, callerIDVariables(rows), callerIDRow, "CallerID")
	if err != nil {
		return nil, err
	}
	contexts, err := readEndpoints(client, contextVariables(rows), contextRow, contextHeader)
	if err != nil {
		return nil, err
	}
	rows = slices.Concat(rows, callerIDs, contexts)
	missing, err := readModules(client, rows)
	if err != nil {
		return nil, err
	}
	obstacles, err := readObstacles(client, rows)
	return slices.Concat(rows, missing, obstacles), err
}

// memberPhone returns the device of a row that is a queue member with a numeric endpoint; otherwise "".
func memberPhone(m *ami.Message) string {
	device := cmp.Or(m.Get("StateInterface"), m.Get("Location"))
	if m.Event() != "QueueMember" || !isExtension(endpointOf(device)) {
		return ""
	}
	return device
}

func isExtension(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// endpointOf returns the endpoint in a device name such as PJSIP/1001; empty if it has none.
func endpointOf(device string) string {
	if tech, name, _ := strings.Cut(strings.TrimSpace(device), "/"); slices.Contains([]string{"PJSIP", "SIP", "IAX2"}, strings.ToUpper(tech)) {
		return name
	}
	return ""
}

// hintedEndpoints returns the endpoints of a row that is the hint of a numeric extension.
func hintedEndpoints(m *ami.Message) (names []string) {
	if m.Event() != "ExtensionStatus" || !isExtension(m.Get("Exten")) {
		return nil
	}
	devices, _, _ := strings.Cut(m.Get("Hint"), ",")
	for device := range strings.SplitSeq(devices, "&") {
		if name := endpointOf(device); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// showsEndpoint reports whether a row's Device may be an endpoint. Without DeviceStateList, only the context
// of a queue member shows its phone.
func showsEndpoint(m *ami.Message) bool {
	return m.Event() == "DeviceStateChange" || m.Event() == contextRow && m.Get(contextHeader) != ""
}

// Devices returns the devices, sorted by number. An endpoint belongs to the DN of its own name if that
// names it, and else to the first that does. A hint for another DN's endpoint is only a lamp.
func (rows Lists) Devices() (all []Device) {
	kinds, aliases, contexts, taken := map[string]string{}, map[string][]string{}, map[string]string{}, map[string]bool{}
	for _, m := range rows {
		if dn := m.Get("Exten"); !taken[dn] && slices.Contains(hintedEndpoints(m), dn) {
			kinds[dn], contexts[dn], taken[dn] = "station", m.Get("Context"), true
		}
	}
	for _, ownName := range []bool{true, false} {
		for _, m := range rows {
			dn, names := m.Get("Exten"), hintedEndpoints(m)
			if slices.Contains(names, dn) != ownName {
				continue
			}
			for _, name := range names {
				if !taken[name] {
					if kinds[dn], contexts[dn], taken[name], taken[dn] = "station", m.Get("Context"), true, true; name != dn {
						aliases[dn] = append(aliases[dn], name)
					}
				}
			}
		}
	}
	for _, m := range rows {
		switch name, queue := endpointOf(m.Get("Device")), m.Get("Queue"); {
		case showsEndpoint(m) && isExtension(name) && !taken[name]:
			kinds[name] = "station"
		case m.Event() == "QueueParams" && kinds[queue] == "":
			kinds[queue] = "acd"
		}
	}
	names := rows.names()
	for _, dn := range slices.Sorted(maps.Keys(kinds)) {
		d := Device{Number: dn, Kind: kinds[dn], Aliases: aliases[dn], Context: contexts[dn]}
		d.DisplayName = names.of(d)
		all = append(all, d)
	}
	return all
}
