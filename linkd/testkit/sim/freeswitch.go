package sim

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// setUpFreeSWITCH lets a channel's events change places with even seeds, and adds a second tenant to a third of them.
func setUpFreeSWITCH(d *domain, o switchsim.Options, ports []net.Listener) error {
	settings, err := fixture.FreeSWITCHSettings(d.o.Dir, "pbx.example", "secret")
	if d.o.has(Restarts) {
		settings += fmt.Sprintf("linger = %q", recoveryWait)
	}
	o.ESL.Ports, o.ESL.Threads, o.ESL.TwoTenants = ports, d.o.Seed%2 == 0, d.o.Seed%3 == 1
	return errors.Join(err, d.setUpEmulated(o, settings))
}

func freeSWITCHTruth(s *switchsim.Switch) []model.Party { return s.ESL().Parties() }

// recoveryWait is how long the driver keeps the calls of a FreeSWITCH that has restarted.
const recoveryWait = 5 * time.Second

// switchRecovery is the time after such a restart in which clients may have calls that the switch has lost.
type switchRecovery struct {
	restarted atomic.Bool
	ends      time.Time
	down      atomic.Bool // the server has not started again yet
}

// isPending must be called only while the link is up, because the wait begins with that.
func (r *switchRecovery) isPending() bool {
	if r.restarted.Swap(false) {
		r.ends = time.Now().Add(recoveryWait)
	}
	return time.Now().Before(r.ends)
}

// restartFreeSWITCH recovers the bridged calls in odd variants.
func restartFreeSWITCH(d *domain, down time.Duration, variant int) error {
	wasDown := d.recovery.down.Swap(true)
	if wasDown { // its ports would open at the end of the first restart, but send no events until the second's
		d.w.missed(SwitchRestart)
		return nil
	}
	time.AfterFunc(down, func() { d.recovery.down.Store(false) })
	if d.recovery.restarted.Store(true); variant%2 == 0 {
		return restartAsterisk(d, down, variant)
	}
	d.judge.Restarted()
	return d.pbx.Break(host.Fault{Kind: "recover", Seconds: down.Seconds()})
}
