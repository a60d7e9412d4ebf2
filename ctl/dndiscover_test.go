package ctl

import (
	"fmt"
	"net"
	"os"
	"sync"
	"testing"

	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestDeviceTableEscapesFormulas(t *testing.T) {
	devices := []inventory.Device{{Number: "1001", Kind: "station", Aliases: []string{"991001"}}, {Number: "=sales", Kind: "acd"}}
	const want = "[[switch id kind aliases] [pbx 1001 station 991001] [pbx '=sales acd ]]"
	if got := fmt.Sprint(deviceTable("pbx", devices)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestDeviceTableKeepsExistingSettings(t *testing.T) {
	table := deviceTable("pbx",
		[]inventory.Device{{Number: "101", Kind: "station", Aliases: []string{"ada"}, DisplayName: "Desk"}, {Number: "99101", Kind: "station"}, {Number: "sales", Kind: "acd"}},
		&apipb.DeviceInfo{Switch: "pbx", Id: "101", Kind: "station", Aliases: []string{"99101"}, Site: "east", DisplayName: "Ada", Provisioned: true},
		&apipb.DeviceInfo{Switch: "pbx", Id: "700", Kind: "acd", Aliases: []string{"sales"}, DisplayName: "Sales", Provisioned: true})
	const want = "[[switch id kind aliases site display_name] [pbx 101 station 99101|ada east Ada] [pbx 700 acd sales  Sales]]"
	if got := fmt.Sprint(table); got != want {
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
	return simulatedPBX(t, func(o *switchsim.Options, port net.Listener) {
		o.AMI.Ports, o.AMI.User = []net.Listener{port}, "holdline"
	})
}

func simulatedPBX(t *testing.T, listen func(*switchsim.Options, net.Listener)) string {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var o switchsim.Options
	o.Agents, o.Manual, o.Queues = 2, 1, 1
	listen(&o, port)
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

func TestDiscoverListsAFreeSWITCHTenant(t *testing.T) {
	t.Chdir(t.TempDir())
	address := simulatedPBX(t, func(o *switchsim.Options, port net.Listener) {
		o.ESL.Ports, o.ESL.TwoTenants = []net.Listener{port}, true
	})
	discover := []string{"dn", "discover", "--switch", "pbx1", "--esl", address, "--password-file", "asterisk.password"}
	run(t, []string{serve(t, newFake())}, discover...).want(t, exitUsage, "specify --domain")
	r := run(t, []string{serve(t, newFake())}, append(discover, "--domain", "pbx.example")...)
	r.want(t, exitOK, "")
	if want := "switch,id,kind,aliases\npbx1,1000,station,\npbx1,1001,station,\npbx1,1900,station,\npbx1,7000,acd,\n"; r.out != want {
		t.Errorf("got:\n%swant:\n%s", r.out, want)
	}
}
