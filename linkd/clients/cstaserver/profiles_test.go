package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

func TestCrossReferencesOfTwoBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("cross_references", "two_bytes")
		cl.Watch("1000")
		c := start(t, cl, Options{Encoding: "ber"}).berClient(t, "192.0.2.31")
		c.associate("", "")
		if ref := c.monitor("1000"); ref != "0x0001" {
			t.Fatalf("cross reference %s, want 0x0001", ref)
		}
		cl.delivered("s1", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		if _, event := c.next(); !strings.Contains(event, "55020001") {
			t.Errorf("event %s lacks the cross reference", event)
		}
		c.send(2, &csta.MonitorStop{MonitorCrossRefID: "0x0001"})
		c.expect(&csta.MonitorStopResponse{})
	})
}

func TestStatusIntervalSpacesHeartbeatsAndProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("status_interval", "2m0s")
		n := start(t, cl, Options{Heartbeat: 30 * time.Second})
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		began := time.Now()
		c.confirm()
		if waited := time.Since(began); waited != 2*time.Minute {
			t.Errorf("SystemStatus after %s, want 2m", waited)
		}
	})
}

func TestResponseNamesAnOfferedPrivateVersion(t *testing.T) {
	const ed3 = "http://www.ecma-international.org/standards/ecma-323/csta/ed3"
	for offers, want := range map[string]string{"/privE": "/privE", "/privE /priv5": "/priv5", "/privE /": "", "/": ""} {
		withSetups(t, []*fsmpb.Option{{Name: "csta_protocol_version", Value: ed3 + "/priv5"}}, func(r setupRig) {
			var list string
			for suffix := range strings.FieldsSeq(offers) {
				list += "<protocolVersion>" + strings.TrimSuffix(ed3+suffix, "/") + "</protocolVersion>"
			}
			r.c.send("0001", "<StartApplicationSession><requestedProtocolVersions>"+list+"</requestedProtocolVersions></StartApplicationSession>")
			r.c.nextWith("<actualProtocolVersion>" + ed3 + want + "<")
		})
	}
}
