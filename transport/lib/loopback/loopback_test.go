package loopback

import (
	"net"
	"net/netip"
	"testing"
)

// Random choice alone would repeat a port among 600 in all but one of a million runs.
func TestReservedPortsAreDistinctAndCanBeOpened(t *testing.T) {
	seen := make(map[string]bool)
	for range 600 {
		address := Address(t)
		if seen[address] {
			t.Fatalf("%s was reserved twice", address)
		}
		seen[address] = true
		if port := netip.MustParseAddrPort(address).Port(); port >= 32768 {
			t.Fatalf("port %d is in the range that Linux assigns", port)
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}

func TestReleaseClosesTheLock(t *testing.T) {
	var p Ports
	if _, err := p.Reserve(); err != nil {
		t.Fatal(err)
	}
	lock := p.locks[0]
	p.Release()
	if lock.Close() == nil {
		t.Error("the lock is still open after Release")
	}
}
