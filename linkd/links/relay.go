package links

import "github.com/holdline/holdline/fsm/fsmpb"

// messageRelay implements driver.Relay, for a driver that passes the switch's messages to clients unchanged.
type messageRelay struct{ l *link }

func (r messageRelay) Enabled() bool { return r.l.config.Load().sw.Relayed }

func (r messageRelay) Active() bool {
	c := r.l.current.Load()
	return c != nil && c.duty.Load().state == Active
}

func (r messageRelay) StoreSecrets(secrets []byte) *fsmpb.SecretRef {
	return r.l.m.o.Vault.Put(secrets)
}

func (r messageRelay) MonitorData(device string) []byte {
	d, _ := r.l.m.o.Group.View().Device(r.l.config.Load().Switch, device)
	return d.GetMonitorData()
}

func (r messageRelay) Answered(call string) (known, answered bool) {
	c, ok := r.l.m.o.Group.View().CallByName(r.l.name, call)
	return ok, c.GetAnswered()
}
