package freeswitch

import (
	"strings"
	"testing"
	"time"
)

func TestAdviceNamesTheTenantsAgentsWithoutADN(t *testing.T) {
	atMark(t, "inbound-hold", "start", func(d *desk) {
		d.c.WithEventLock(func() {
			d.c.Model.setContact(&agent{name: "new", queues: []string{"600"}}, "user/9001@acme.test")
			d.c.Model.setContact(&agent{name: "neighbour"}, "user/9002@beta.test")
			d.c.Model.setContact(&agent{name: "mobile", queues: []string{"600"}}, "sofia/gateway/carrier/9003")
		})
		time.Sleep(3 * time.Second)
		if advice := d.c.Advice(); len(advice) != 1 || !strings.HasSuffix(advice[0].Text, "their phones are not DNs: 9001") {
			t.Errorf("advice %v, want 9001", advice)
		}
	})
}
