package operator

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestWatchRejectsAnUnknownKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		s := New(Options{Replica: fixed{machine(t, nil)}})
		err := s.watch(ctx, &apipb.WatchRequest{Kinds: []string{"call", "foo"}}, func(*apipb.WatchEvent) error { return errors.New("the stream began") })
		if connect.CodeOf(err) != connect.CodeInvalidArgument {
			t.Errorf("got %v, want an invalid argument", err)
		}
	})
}

func TestWatchKindsAreThoseOfTheRecords(t *testing.T) {
	kinds := []string{""} // records that are not shown
	for fields, i := new(fsmpb.Record).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields(), 0; i < fields.Len(); i++ {
		r := new(fsmpb.Record)
		r.ProtoReflect().Mutable(fields.Get(i))
		kind, _ := about(r)
		kinds = append(kinds, kind)
	}
	slices.Sort(kinds)
	if got, want := slices.Sorted(slices.Values(api.WatchKinds())), slices.Compact(kinds)[1:]; !slices.Equal(got, want) {
		t.Errorf("the filter accepts %v, and records have %v", got, want)
	}
}

func TestWatchExplainsADeviceThatNoRecordNames(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000", Aliases: []string{"+49301000"}}}}}})
	for device, want := range map[string]string{
		"":          "",
		"1000":      "",
		"+49301000": "+49301000 is an alias: watch DN 1000 instead",
		"1001":      "1001 is not a known DN: see linkctl dn list",
	} {
		if got := whyNoRecords(m.View(), "", device); got != want {
			t.Errorf("device %q: got %q, want %q", device, got, want)
		}
	}
}
