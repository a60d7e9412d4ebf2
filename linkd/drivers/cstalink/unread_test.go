package cstalink

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// unreadSink takes events unread.
type unreadSink struct {
	sink
	sums []uint32
	read []func() *fsmpb.Fact
}

func (k *unreadSink) SubmitRaw(u driver.RawEvent) bool {
	u.Text = bytes.Clone(u.Text)
	k.sums = append(k.sums, u.Sum)
	k.read = append(k.read, func() *fsmpb.Fact { return u.Parser.Parse(u.Device, u.Text) })
	return true
}

// Who can do without events gets them as they are. The sum is that of the fact which another
// connection makes of the same event.
func TestEventsStayUnread(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "1000", "5")
		f.event(dndEvent)
		synctest.Wait()
		made := s.facts[0].TextSum

		k := new(unreadSink)
		c.SetSink(k)
		watch(f, c, &k.sink, "1001", "66")
		f.event(strings.Replace(dndEvent, ">5<", ">66<", 1))
		f.event(strings.Replace(dndEvent, ">5<", ">66<", 1) + "<")
		want(t, k.told())
		if len(k.sums) != 2 || k.sums[0] != made || made == 0 {
			t.Fatalf("sums %d of what was taken, and %d of the fact", k.sums, made)
		}
		if got := text(k.read[0]()); !strings.Contains(got, `via:"1001"`) || c.Err() != nil {
			t.Errorf("read %s, %v", got, c.Err())
		}
		if got := k.read[1](); got.GetLost().GetDevice() != "1001" || c.Err() != nil {
			t.Errorf("an unreadable event gives %v, and the link has the error %v", got, c.Err())
		}
	})
}
