package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// discoveryLimit bounds a discovery whose request has no deadline.
const discoveryLimit = 5 * time.Minute

var _ apipbconnect.ConfigurationHandler = (*Service)(nil)

// Reload implements the call of this name.
func (s *Service) Reload(ctx context.Context, req *connect.Request[apipb.ReloadRequest]) (*connect.Response[apipb.ReloadResponse], error) {
	if s.o.Reload == nil {
		return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this node cannot reload"))
	}
	r, err := s.o.Reload(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(r), nil
}

// Discover implements the call of this name.
func (s *Service) Discover(ctx context.Context, req *connect.Request[apipb.DiscoverRequest]) (*connect.Response[apipb.DiscoverResponse], error) {
	if s.o.Discover == nil {
		return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this node cannot discover DNs"))
	}
	ctx, cancel := context.WithTimeout(ctx, discoveryLimit)
	defer cancel()
	return read(ctx, s, req, api.DiscoverAt, func(v *fsm.State, q *apipb.DiscoverRequest) (*apipb.DiscoverResponse, error) {
		sw, err := switchToDiscover(v, q.Switch)
		if err != nil {
			return nil, err
		}
		s.discovering.Lock()
		defer s.discovering.Unlock()
		found, err := s.o.Discover(ctx, sw, q.Contexts)
		if err != nil {
			return nil, err
		}
		r := &apipb.DiscoverResponse{Switch: sw, OnlyNew: q.OnlyNew}
		if q.OnlyNew {
			present := s.o.Replica.View() // v is as old as the login
			if !q.WithoutNewAliases {
				r.NewAliases, r.Warnings = newAliases(present, sw, found)
			}
			r.Warnings = append(r.Warnings, newNames(present, sw, found)...)
			found = newDevices(present, sw, found)
		}
		r.Warnings = validTexts(append(found.Warnings, r.Warnings...)...)
		for _, d := range found.Devices {
			r.Devices = append(r.Devices, &apipb.DiscoveredDevice{
				Id: strings.ToValidUTF8(d.Number, "?"), Kind: d.Kind, Aliases: validTexts(d.Aliases...), DisplayName: strings.ToValidUTF8(d.DisplayName, "?"),
			})
		}
		return r, nil
	})
}

// switchToDiscover returns the named switch, or the only one.
func switchToDiscover(v *fsm.State, name string) (string, error) {
	var names []string
	for sw := range v.Switches() {
		names = append(names, sw.Name)
	}
	switch {
	case slices.Contains(names, name):
		return name, nil
	case name != "":
		return "", connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown switch %q: linkctl status lists the switches", name))
	case len(names) != 1:
		return "", connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("the cluster has %d switches: choose one with --switch", len(names)))
	}
	return names[0], nil
}

// validTexts replaces the bytes that a protobuf string cannot hold.
func validTexts(texts ...string) (valid []string) {
	for _, text := range texts {
		valid = append(valid, strings.ToValidUTF8(text, "?"))
	}
	return valid
}
