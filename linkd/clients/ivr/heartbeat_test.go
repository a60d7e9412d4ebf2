package ivr

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestHungIVRGoesOutOfService(t *testing.T) {
	inCluster(t, func(r *rig) {
		for _, bad := range []string{"", "5", "100ms", "1h"} {
			r.want(ivr, "POST", "/agent/2000?heartbeat="+bad, "ready", 400, "from 1s to 5m")
		}
		r.want(ivr, "POST", "/agent/2000?heartbeats=1s", "ready", 400, "write heartbeat")
		r.want(ivr, "POST", "/agent/2000/heartbeat", "", 409, "no channel with heartbeats")
		answer, hangUp := r.open(ivr, "POST", "/agent/2000?heartbeat=2s", "ready")
		defer hangUp()
		said := make(chan []byte, 1)
		go func() { // its host acknowledges everything
			all, _ := io.ReadAll(answer.Body)
			said <- all
		}()
		r.want(balancer, "POST", "/agent/2000/heartbeat", "", 403, "")
		for range 20 {
			r.after(2 * time.Second)
			r.want(ivr, "POST", "/agent/2000/heartbeat", "", 200, `{"ok":true}`)
		}
		r.after(5 * time.Second)
		r.wantService("IN_SERVICE ready")
		r.after(2 * time.Second)
		r.wantService("SERVICE_OUT ready")
		if all := string(<-said); !strings.Contains(all, "no heartbeat came for 6s") {
			t.Errorf("the channel said %s", all)
		}
		r.want(ivr, "POST", "/agent/2000/heartbeat", "", 409, "no channel with heartbeats")
	})
}

func TestLateHeartbeatDoesNotReviveAClosedChannel(t *testing.T) {
	inCluster(t, func(r *rig) {
		_, hangUp := r.open(ivr, "POST", "/agent/2000?heartbeat=1m", "ready")
		r.after(time.Second)
		hangUp()
		r.want(ivr, "POST", "/agent/2000/heartbeat", "", 200, "") // the end is not committed yet
		r.after(time.Second)
		r.wantService("SERVICE_OUT ready")
	})
}
