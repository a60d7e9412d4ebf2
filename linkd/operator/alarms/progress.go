package alarms

import (
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
)

// stalledLooks is the number of looks without progress after which no standby counts as starting.
const stalledLooks = 4

// standby is one process's connection on a link.
type standby struct{ node, boot, link string }

// progress follows the standbys' coverage while a finding is pending. Only a new peak is progress, so a
// standby that keeps losing and regaining the same devices does not delay the alarm.
type progress struct {
	peaks     map[standby]uint64 // covered devices
	idleLooks int
}

func (p *progress) observe(s *apipb.StatusResponse) {
	if len(s.Verdict.GetPending()) == 0 {
		*p = progress{}
		return
	}
	p.idleLooks++
	peaks := make(map[standby]uint64)
	for _, l := range s.Links {
		id := standby{l.Node, status.MemberOf(s, l.Node).BootId, l.Name}
		if l.Covered > p.peaks[id] {
			p.idleLooks = 0
		}
		peaks[id] = max(p.peaks[id], l.Covered)
	}
	p.peaks = peaks
}

func (p *progress) hasStalled() bool { return p.idleLooks >= stalledLooks }
