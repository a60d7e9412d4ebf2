package links

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/placer/budget"
)

// A switch can have less room than its trial's budget says. A refused request is then not repeated, because
// it would succeed just when the live system restarts, and take its place.

// refusedAssociations is how many attempts in a row the switch must reject while it serves the active link.
const refusedAssociations = 3

// MonitorDenied implements health.Owner. A standby gives up its association, and the active link the device.
func (o healthOwner) MonitorDenied(m *fsmpb.UpstreamMonitor) {
	v := o.View()
	sw, _ := v.Switch(o.config.Switch)
	d, _ := v.Device(o.config.Switch, m.Device)
	switch {
	case !budget.Applies(sw):
		return
	case m.Ended, d.GetMonitoredEpoch() == 0:
		o.link.m.budgets.Of(sw.Name).Bar(m.Device)
	case o.duty.Load().epoch != 0: // the previous link's monitor is in the way, and may be reused
	default:
		o.surrendered.Do(func() {
			o.link.lowerBudget(fmt.Sprintf("a further monitor on DN %.64s (%.64s)", m.Device, m.Value))
			o.link.m.wg.Go(func() { o.close(nil) })
		})
	}
	o.link.m.rationed.Raise()
}

// rejections counts a link's rejected attempts during one epoch of its switch.
type rejections struct {
	epoch uint64
	count int
}

// noteAttempt takes the end of an attempt. A switch can also reject an association by closing it at once.
func (l *link) noteAttempt(err error, lasted time.Duration) {
	c := l.config.Load()
	sw := c.sw
	isFurther := sw.LinkUp && l.dialler.wanted() == standBy
	if !isRejection(err) || lasted > 2*c.settings.ConnectTimeout || !isFurther || !budget.Applies(sw) {
		l.rejections = rejections{}
		return
	}
	if l.rejections.epoch != sw.Epoch {
		l.rejections = rejections{epoch: sw.Epoch}
	}
	l.rejections.count++
	if l.rejections.count == refusedAssociations {
		l.rejections = rejections{}
		l.lowerBudget("a further association")
	}
}

func isRejection(err error) bool {
	switch {
	case err == nil, errors.Is(err, errAborted), errors.Is(err, errRestarted), refusesWork(err):
		return false
	}
	return kindOf(err) != unreached
}

func (l *link) lowerBudget(refused string) {
	l.m.log.Warn("switch on trial has less room than stated: giving up an association", "link", l.name, "refused", refused)
	l.m.budgets.Of(l.config.Load().Switch).Refused(strings.ToValidUTF8(refused, "?") + " on link " + l.name)
}
