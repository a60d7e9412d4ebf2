package hosts

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestWANDelaysAndDrops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const a, b, syn, ack = wanSubnet + "11", wanSubnet + "12", 0x02, 0x10
		lines, ends := map[netip.Addr]*line{}, map[string]net.Conn{}
		for _, ip := range []string{a, b} {
			device, end := net.Pipe()
			defer end.Close()
			lines[netip.MustParseAddr(ip)], ends[ip] = &line{device: device, delay: 7 * time.Millisecond}, end
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		w := newWAN(ctx, lines)
		expect := func(what, from, to string, flags byte, want bool) {
			t.Helper()
			p := make([]byte, 40)
			p[0], p[9], p[33] = 0x45, 6, flags
			copy(p[12:], netip.MustParseAddr(from).AsSlice())
			copy(p[16:], netip.MustParseAddr(to).AsSlice())
			sent := time.Now()
			if _, err := ends[from].Write(p); err != nil {
				t.Fatal(err)
			}
			_ = ends[to].SetReadDeadline(sent.Add(time.Second))
			if _, err := ends[to].Read(p); (err == nil) != want || want && time.Since(sent) != 14*time.Millisecond {
				t.Errorf("%s: error %v after %s", what, err, time.Since(sent))
			}
		}
		expect("a new connection", a, b, syn, true)
		expect("its response", b, a, syn|ack, true)
		w.Block(a, b)
		expect("the blocked direction", a, b, ack, false)
		expect("the other direction", b, a, ack, true)
		w.Heal()
		expect("after healing", a, b, ack, true)
		w.Forget()
		expect("a forgotten connection", a, b, ack, false)
		expect("a new one", a, b, syn, true)
		w.Lose(1)
		expect("total loss", a, b, ack, false)
	})
}
