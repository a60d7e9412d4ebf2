package ctl

import (
	"fmt"
	"net"
	"os"
	"sync"
	"testing"

	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestDeviceTableEscapesFormulas(t *testing.T) {
	devices := []inventory.Device{{Number: "1001", Kind: "station", Aliases: []string{"991001"}}, {Number: "=sales", Kind: "acd"}}
	const want = "[[switch id kind aliases] [pbx 1001 station 991001] [pbx '=sales acd ]]"
	if got := fmt.Sprint(deviceTable("pbx", devices)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestDiscoverListsPhonesAndQueues(t *testing.T) {
	t.Chdir(t.TempDir())
	r := run(t, []string{serve(t, newFake())}, "dn", "discover", "--switch", "pbx1", "--ami", simulatedAsterisk(t), "--user", "holdline", "--password-file", "asterisk.password")
	r.want(t, exitOK, "")
	const want = "switch,id,kind,aliases\npbx1,1000,station,\npbx1,1001,station,\npbx1,1900,station,\npbx1,7000,acd,\n"
	if r.out != want {
		t.Errorf("got:\n%swant:\n%s", r.out, want)
	}
}

// simulatedAsterisk starts one, writes its secret to asterisk.password, and returns its address.
func simulatedAsterisk(t *testing.T) string {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var o switchsim.Options
	o.AMI.Ports, o.AMI.User, o.Agents, o.Manual, o.Queues = []net.Listener{port}, "holdline", 2, 1, 1
	sim, err := switchsim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = sim.Run(t.Context()) })
	t.Cleanup(running.Wait)
	if err := os.WriteFile("asterisk.password", []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return port.Addr().String()
}
