package host

import "testing"

func TestPortOutlivesALentListener(t *testing.T) {
	h := System()
	port, err := h.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	lent, err := Lend(port)
	if err != nil {
		t.Fatal(err)
	}
	lent.Close()
	client, err := h.Connect(t.Context(), port.Addr().String())
	if err != nil {
		t.Fatalf("connect after the lent listener was closed: %v", err)
	}
	defer client.Close()
	server, err := port.Accept()
	if err != nil {
		t.Fatal(err)
	}
	server.Close()
}
