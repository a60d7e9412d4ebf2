package node

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// line limits the rate at which all connections together send to a host.
type line struct {
	perByte time.Duration
	turn    chan struct{} // one slot: the packet on the line
}

type slowConn struct {
	net.Conn
	line *line
}

func (c slowConn) Write(b []byte) (sent int, err error) {
	for packet := range slices.Chunk(b, 1400) {
		c.line.turn <- struct{}{}
		time.Sleep(c.line.perByte * time.Duration(len(packet)))
		<-c.line.turn
		n, err := c.Conn.Write(packet)
		if sent += n; err != nil {
			return sent, err
		}
	}
	return sent, nil
}

// burst commits about 2 MB in entries of 250 KB.
func (v *stalling) burst(id string) {
	v.writes(id, 100*time.Millisecond) // creates the switch
	for entry := range 8 {
		put := &fsmpb.PutDevices{Switch: "s0"}
		for i := range 1200 {
			put.Devices = append(put.Devices, &fsmpb.DeviceSetup{Id: fmt.Sprint(entry, strings.Repeat("0", 200), i)})
		}
		if _, err := v.nodes[id].Log().Propose(v.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: put}}); err != nil {
			v.t.Fatal(err)
		}
	}
}

func TestFollowerCatchesUpOnASlowLine(t *testing.T) {
	for _, bySnapshot := range short.First([]bool{false, true}) {
		for _, kbits := range short.First([]time.Duration{1000, 256}) {
			t.Run(fmt.Sprintf("snapshot=%t/%d kbit", bySnapshot, kbits), func(t *testing.T) {
				withStalling(t, func(v *stalling) {
					v.kill("n3")
					v.burst("n1")
					if lead := v.nodes["n1"].Raft(); bySnapshot {
						c := lead.ReloadableConfig()
						c.TrailingLogs = 1
						if err := lead.ReloadConfig(c); err != nil {
							v.t.Fatal(err)
						}
						if err := lead.Snapshot().Error(); err != nil {
							v.t.Fatal(err)
						}
					}
					v.hosts["n3"].line.Store(&line{8 * time.Millisecond / kbits, make(chan struct{}, 1)})
					defer v.hosts["n3"].line.Store(nil) // a leader that cannot commit does not stop
					v.up("n3")
					v.writes("n1", 25*time.Second*1000/kbits) // half as long again as the burst alone takes
					if saved, _ := v.stores["n3"].Snapshots.List(); len(saved) > 0 != bySnapshot {
						v.t.Errorf("n3 has installed %d snapshots", len(saved))
					}
					v.kill("n2")
					v.writesWithin(time.Second, "n1", 3*time.Second)
				})
			})
		}
	}
}
