package clients

import "testing"

func TestShortMonitorIDsStayDistinct(t *testing.T) {
	s := &Session{monitors: newMonitors()}
	s.ShortenMonitorIDs()
	for _, step := range []struct {
		drop, put uint64
		want      string
	}{{0, 0xffff, "0xffff"}, {0, 0x1ffff, "0x0000"}, {0, 0x20000, "0x0001"}, {0xffff, 0x2ffff, "0xffff"}} {
		s.monitors.drop(step.drop)
		m := &Monitor{Xref: step.put}
		s.monitors.put(m)
		if xref, _ := s.MonitorOf(m.ID); m.ID != step.want || xref != step.put {
			t.Errorf("monitor %#x is %s, which names %#x; want %s", step.put, m.ID, xref, step.want)
		}
	}
}
