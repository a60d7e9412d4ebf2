package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// unread is an event of our own connection that nobody read yet.
type unread struct {
	driver.Unread
	seq uint64
}

// maxSpare bounds the buffers that wait for a text.
const maxSpare = 1024

// ArriveUnread is Arrive for an event as the switch wrote it. Nearly all are never read: the
// fact that took effect was made of the same text, and carries its sum. It says false if the
// event has to be read and given to Arrive.
func (m *Mirror) ArriveUnread(u driver.Unread) bool {
	if u.At.Before(m.differ) {
		return false
	}
	var buf []byte
	if n := len(m.spare); n > 0 {
		buf, m.spare = m.spare[n-1], m.spare[:n-1]
	}
	u.Text = append(buf, u.Text...)
	m.seq++
	m.unread[u.Device] = append(m.unread[u.Device], unread{u, m.seq})
	m.waiting++
	return true
}

// recognise has the copy of a fact that took effect arrive, if it wasn't read: as that fact, if
// both were made of one text. name is what the fact calls its flow. It says true if that is all.
func (m *Mirror) recognise(f *fsmpb.Fact, via, name string, now time.Time) (done bool) {
	if len(m.unread[via]) == 0 {
		return false
	}
	s := m.flows[via][name]
	if m.unread[via][0].Sum != f.TextSum {
		if s == nil || !s.aligned || len(s.waiting) == 0 || s.waiting[0].fact.TextSum != f.TextSum { // else it was read before those
			m.readAll(now)
		}
		return false
	}
	u := m.take(via)
	if s == nil || !s.aligned || len(s.waiting)+len(s.credits) > 0 || f.Link != m.link {
		m.arrive(&fsmpb.Fact{TextSum: f.TextSum, Body: f.Body, Verbatim: f.Verbatim}, u.At, u.seq, true) // ours may be sent one day: the log's stays as it is
		return false
	}
	m.lastOwn, s.last = u.At, now
	m.pass(u.At, now)
	return true
}

// take takes the first one of a device. Its text is good until the next one arrives.
func (m *Mirror) take(device string) unread {
	u := m.unread[device][0]
	m.drop(device, 1)
	return u
}

// drop takes the first n of a device off what waits.
func (m *Mirror) drop(device string, n int) {
	all := m.unread[device]
	for _, u := range all[:min(n, maxSpare-len(m.spare))] {
		m.spare = append(m.spare, u.Text[:0])
	}
	if n < len(all) {
		m.unread[device] = slices.Delete(all, 0, n)
	} else {
		delete(m.unread, device) // readAll looks at each
	}
	m.waiting -= n
}

// read has it arrive as what it says.
func (m *Mirror) read(u unread) {
	if f := u.Reader.Read(u.Device, u.Text); f != nil {
		if f.Verbatim.GetSecret() == nil { // a checksum would give a short secret away
			f.TextSum = u.Sum
		}
		m.arrive(f, u.At, u.seq, true)
	}
}

// readAll reads what came until then, in its order.
func (m *Mirror) readAll(until time.Time) {
	var all []unread
	for device, waiting := range m.unread {
		n := 0
		for n < len(waiting) && !waiting[n].At.After(until) {
			n++
		}
		all = append(all, waiting[:n]...)
		m.drop(device, n)
	}
	slices.SortFunc(all, func(a, b unread) int { return cmp.Compare(a.seq, b.seq) })
	for _, u := range all {
		m.read(u)
	}
}
