package asterisk

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

func TestNodeLogNamesARefusalsDNButNoCaller(t *testing.T) {
	var log bytes.Buffer
	inShopWith(t, false, func(l *driver.Link) { l.Logger = hclog.New(&hclog.LoggerOptions{Output: &log}) }, func(s *shop) {
		s.setAgent("loggedOff", nil)
		s.dial(fsmpb.Service_HOLD_CALL, "5550100", "")
	})
	if text := log.String(); strings.Count(text, "request refused") != 2 || !strings.Contains(text, "dn=1001") || strings.Contains(text, "5550100") {
		t.Errorf("want two refusals with the DN 1001 and without the caller's number:\n%s", text)
	}
}
