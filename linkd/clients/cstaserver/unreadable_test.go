package cstaserver

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestMalformedMessageCostsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		for _, request := range []string{"<MakeCall><callingDevice>AT&T</callingDevice></MakeCall>", "<MonitorStart><a></MonitorStart>", "hello"} {
			c.raw(frameOf("0042", request))
			c.expect("0042 <CSTAErrorCode><operation>invalidParameterValue</operation></CSTAErrorCode>")
		}
		c.raw(frameOf("9000", "<SystemStatusResponse><a></SystemStatusResponse>"))
		cl.delivered("77", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		if got := c.next(); !strings.Contains(got.xml, "DeliveredEvent") {
			t.Errorf("the client received %s, want its event", got)
		}
	})
}

func TestUserDataIsLimitedByCallDataBytesOnceEveryNodeCanReadIt(t *testing.T) {
	for _, x := range []struct {
		level    uint32
		size     int
		accepted bool
	}{{fsm.LevelLongTexts - 1, 9000, false}, {fsm.LevelLongTexts, 9000, true}, {fsm.LevelLongTexts, 30000, false}} {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, newClusterOf(t, 0, x.level, "1000"), Options{})
			c := n.client(4)
			n.monitored(c, "1000")
			c.send("0042", "<MakeCall><callingDevice>1000</callingDevice><calledDirectoryNumber>2002</calledDirectoryNumber>"+
				"<userData><string>"+strings.Repeat("ab", x.size)+"</string></userData></MakeCall>")
			if !x.accepted {
				c.expect("0042 <CSTAErrorCode><systemResourceAvailibility>resourceLimitExceeded</systemResourceAvailibility></CSTAErrorCode>")
			} else if got := n.cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}); len(got.GetData().GetUserData()) != x.size {
				t.Errorf("the switch received %d bytes of user data", len(got.GetData().GetUserData()))
			}
		})
	}
}

func TestEventThatFitsNoFrameIsReportedAsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		private := append([]byte{0x12, 0x80, 0x80, 0x01}, make([]byte, 1<<14)...) // octets, whose hexadecimal form exceeds csta.MaxSend
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Private{Private: &fsmpb.PrivateEvent{Via: "1000", Private: private}}})
		if got := c.next(); !strings.Contains(got.xml, "messagesLost") {
			t.Errorf("the client received %.200s", got)
		}
	})
}

func TestOnlyDecodedTextsAreLimited(t *testing.T) {
	long := strings.Repeat("ab", 15000)
	for name, x := range map[string]struct {
		data     string
		accepted bool
	}{
		"raw private data": {"<extensions><privateData><private><v>" + long + "</v></private></privateData></extensions>", true},
		"CDATA":            {"<userData><string><![CDATA[" + long + "]]></string></userData>", false},
		"pieces":           {"<userData><string>" + long[:15000] + "<!---->" + long[15000:] + "</string></userData>", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := withRelay(newClusterOf(t, 0, fsm.LevelLongTexts-1, "1000"))
			c := start(t, cl, Options{}).client(6)
			c.send("0042", "<MakeCall><callingDevice>1000</callingDevice><calledDirectoryNumber>2002</calledDirectoryNumber>"+x.data+"</MakeCall>")
			synctest.Wait()
			if accepted := len(slices.Collect(cl.View().Intents())) == 1; accepted != x.accepted {
				t.Errorf("%s: accepted = %t", name, accepted)
			} else if !accepted {
				c.expect("0042 <CSTAErrorCode><systemResourceAvailibility>resourceLimitExceeded</systemResourceAvailibility></CSTAErrorCode>")
			}
		})
	}
}
