package ciscoserver

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// A client's usual start: configuration events requested, the key and upload handshake, an event
// report and a device query.
func TestStartUp(t *testing.T) {
	for _, v := range []ged188.Version{13, 14, 24} {
		synctest.Test(t, func(t *testing.T) {
			a := follower(t, newCluster(t, "1001"), clients.Options{}).dial(v)
			a.openReq(all|0x40000, nil)
			m := a.next()
			if conf, ok := m.Fixed.(*ged188.OpenConf); !ok || conf.ServiceGranted != all || conf.MonitorID != 0 {
				t.Fatalf("version %d: %s %+v", v, line(m), m.Fixed)
			}
			var want ged188.Fields
			if v >= 14 {
				want = ged188.Fields{{Tag: 228, Data: []byte{0, 1}}, {Tag: 208, Data: []byte{0, 0, 0x13, 0x88}}, {Tag: 224, Data: []byte{0, 0}}}
			}
			if !slices.EqualFunc(m.Fields, want, func(a, b ged188.Field) bool { return a.Tag == b.Tag && bytes.Equal(a.Data, b.Data) }) {
				t.Errorf("version %d: OPEN_CONF has %v", v, m.Fields)
			}
			a.hear()
			customer := ged188.Long(131, 0)
			a.send(230, &ged188.ConfigRequestKey{PeripheralID: 5000}, customer)
			if m := a.next(); m.Type != 231 || m.Fixed.(*ged188.ConfigStatus).Status != 0 || len(m.Fields) != 4 || binary.BigEndian.Uint64(m.Fields[3].Data) != 0 {
				t.Errorf("version %d: %s %v", v, line(m), m.Fields)
			}
			a.send(232, &ged188.ConfigRequest{ConfigInformation: 12, PeripheralID: 5000}, customer)
			a.expect("CONFIG_END 4")
			a.send(ged188.TypeClientEventReportReq, &ged188.ClientEventReport{InvokeID: 20}, ged188.Field{Tag: 66, Data: bytes.Repeat([]byte("x"), 128)})
			a.expect("CLIENT_EVENT_REPORT_CONF 20")
			for device, want := range map[string]string{"1001": "QUERY_DEVICE_INFO_CONF 21", "1009": "FAILURE_CONF 21 87", "": "FAILURE_CONF 21 6"} {
				a.send(ged188.TypeQueryDeviceInfoReq, &ged188.QueryDeviceInfo{InvokeID: 21}, instrumentOf(device))
				a.expect(want)
			}
			a.send(ged188.TypeChangeMonitorMaskReq, &ged188.ChangeMonitorMask{InvokeID: 22})
			a.expect("FAILURE_CONF 22 12") // it has no monitor service
		})
	}
}

// Every ALL_EVENTS session receives the agents' states, not only the one whose monitor discovers them.
func TestSecondWallboard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		n := follower(t, cl, clients.Options{})
		n.dial(20).open(all)
		agent := func(device string, types ...fsmpb.EventType) {
			for _, typ := range types {
				cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: device, Device: device, AgentId: "4" + device}}})
			}
		}
		agent("1000", fsmpb.EventType_AGENT_LOGGED_ON, fsmpb.EventType_AGENT_READY_EVENT)
		agent("1001", fsmpb.EventType_AGENT_LOGGED_ON, fsmpb.EventType_AGENT_NOT_READY_EVENT)
		agent("1002", fsmpb.EventType_AGENT_LOGGED_ON, fsmpb.EventType_AGENT_LOGGED_OFF)
		for signature, mask := range map[string]uint32{"all": ged188.AgentStates, "available": 1 << ged188.AgentAvailable} {
			b := n.dial(20)
			b.openReq(all, func(r *ged188.OpenReq) { r.AgentStateMask = mask }, ged188.Text(ged188.TagClientSignature, signature))
			want := []string{"OPEN_CONF 1", "SYSTEM 3 5000 peripheral online", "AGENT_STATE 3 41000", "AGENT_STATE 2 41001"}
			if signature == "available" {
				want = want[:3]
			}
			synctest.Wait()
			b.expect(want...)
		}
	})
}
