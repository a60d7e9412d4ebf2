package asterisk

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestDNFailsOnlyWithItsLastEndpoint(t *testing.T) {
	s := followingScene(t, scope{})
	dial := func(event, id, status string) {
		s.play([]*ami.Message{message(event, map[string]string{
			"Channel": "PJSIP/trunk-01", "Uniqueid": "1.1", "CallerIDNum": "5551100", "ChannelStateDesc": "Ring", "Exten": "1101",
			"DestChannel": "PJSIP/1101-0" + id, "DestUniqueid": "1." + id, "DestChannelStateDesc": "Down", "DialStatus": status,
		})})
	}
	dial("DialBegin", "2", "")
	dial("DialBegin", "3", "")
	for want, id := range []string{"2", "3"} {
		dial("DialEnd", id, "BUSY")
		if got := strings.Count(fmt.Sprint(s.told), "failed"); got != want {
			t.Errorf("after %d rejections, the facts are %q", want+1, s.told)
		}
	}
}
