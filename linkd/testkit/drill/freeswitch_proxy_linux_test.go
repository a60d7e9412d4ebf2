package drill

import (
	"net"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdline/holdline/linkd/testkit/realpbx/freeswitchtest"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
)

// dropAllPackets makes a connection's own end acknowledge nothing, as if its host were frozen.
func dropAllPackets(t *testing.T, c net.Conn) {
	raw, err := c.(*net.TCPConn).SyscallConn()
	must(t, err)
	filter := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	must(t, raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, filter)
	}))
	must(t, err)
}

// FreeSWITCH blocks its event socket once 100,500 events wait for one client. Behind the manual's
// proxy, neither a frozen process nor a frozen host gets that far, and an idle client stays connected.
func TestRealFreeSWITCHProxyDropsStalledClients(t *testing.T) {
	const events = 130000 // the kernel's buffers take some thousands
	program, err := exec.LookPath("haproxy")
	if err != nil {
		t.Skip("needs haproxy")
	}
	pbx, ports := newFreeSWITCH(t, t.Fatalf), new(platform.Local)
	t.Cleanup(ports.Release)
	must(t, pbx.Start(t.Context()))
	proxy, err := ports.Reserve()
	must(t, err)
	runHAProxy(t, program, "freeswitch.cfg", proxy, ":8022", proxy, "127.0.0.1:8021", pbx.ESL, "10.0.0.1", "127.0.0.1")
	connect := func(address, command string) *freeswitchtest.Socket {
		s, err := freeswitchtest.Connect(address)
		must(t, err)
		t.Cleanup(func() { s.Close() })
		_, err = s.Ask(command)
		must(t, err)
		return s
	}
	const subscribe = "event plain CUSTOM drill::fence"
	reader, frozenProcess, frozenHost := connect(proxy, subscribe), connect(proxy, subscribe), connect(proxy, subscribe)
	idle, sender := connect(proxy, "api status"), connect(pbx.ESL, "api status")
	dropAllPackets(t, frozenHost.Conn)

	const batch = 1000
	pace := time.NewTicker(250 * time.Millisecond)
	defer pace.Stop()
	for sent := 0; sent < events; sent += batch {
		<-pace.C
		for i := range batch {
			_, err := sender.Ask("sendevent CUSTOM\nEvent-Subclass: drill::fence\nFence: " + strconv.Itoa(sent+i))
			must(t, err)
		}
		for i := range batch {
			if kind, _, err := reader.Next(); kind != "text/event-plain" {
				t.Fatalf("the healthy client received %d events, then %q, %v", sent+i, kind, err)
			}
		}
	}
	if _, err := idle.Ask("api status"); err != nil {
		t.Errorf("the idle client was disconnected: %v", err)
	}
	if _, err := frozenProcess.Ask("api status"); err == nil {
		t.Error("the client that did not read is still connected")
	}

	unlisted, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}).Dial("tcp", proxy)
	if err == nil {
		defer unlisted.Close()
		_, err = unlisted.Read(make([]byte, 1))
	}
	if err == nil {
		t.Error("an address that the proxy does not list reached the event socket")
	}
}
