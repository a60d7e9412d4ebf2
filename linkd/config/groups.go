package config

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// GroupWarnings warns of clients that are limited by dns and can yet join any queue. It needs the
// switches, because a queue in dns limits a client too.
func (s *Shared) GroupWarnings() []string {
	var all []*fsm.Client
	for _, k := range s.Clients {
		all = append(all, k.Setup())
	}
	condition, remedy := auth.OpenGroups(all, s.queues())
	if condition == "" || len(s.Switches) == 0 {
		return nil
	}
	return []string{condition + ": " + remedy}
}

// queues lists the IDs and aliases of the switches' ACD devices.
func (s *Shared) queues() (all []*fsm.Device) {
	for _, sw := range s.Switches {
		for _, dn := range sw.DNs {
			if dn.Kind == "acd" {
				all = append(all, &fsm.Device{Switch: sw.Name, Id: dn.Number, Aliases: dn.Aliases})
			}
		}
		for _, r := range sw.Ranges {
			from, _ := strconv.Atoi(r.From)
			for i := 0; r.Kind == "acd" && i < r.Size(); i++ {
				all = append(all, &fsm.Device{Switch: sw.Name, Id: fmt.Sprintf("%0*d", len(r.From), from+i)})
			}
		}
	}
	return all
}

// SwitchWarnings warns of clients that list a switch which does not exist.
func (s *Shared) SwitchWarnings() (all []string) {
	var names []string
	for _, sw := range s.Switches {
		names = append(names, sw.Name)
	}
	for _, k := range s.Clients {
		for _, sw := range k.Switches {
			if sw != auth.AllSwitches && !slices.Contains(names, sw) {
				all = append(all, fmt.Sprintf("client %q lists switch %q, which does not exist%s", k.Name, sw, hint(sw, names)))
			}
		}
	}
	return all
}
