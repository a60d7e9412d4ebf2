package platform

import "testing"

func TestReservedAddressCanBeOpenedAgain(t *testing.T) {
	var p Local
	defer p.Release()
	first, err := ListenAny(&p)
	if err != nil {
		t.Fatal(err)
	}
	address := first.Addr().String()
	first.Close()
	if c, err := p.Dialer("").DialContext(t.Context(), "tcp", address); err == nil {
		c.Close()
		t.Fatalf("%s accepts connections after it was closed", address)
	}
	second, err := p.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	c, err := p.Dialer("127.0.0.1").DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}
