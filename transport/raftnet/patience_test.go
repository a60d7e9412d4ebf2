package raftnet

import (
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// A proxy takes the whole request at once, and passes it on slowly.
func TestDeadlineAllowsForTheSizeOfTheRequest(t *testing.T) {
	for name, tc := range map[string]struct {
		bytes    int
		response time.Duration
		want     error
	}{
		"large and slow":   {1 << 20, 30 * time.Second, nil},
		"large and silent": {1 << 20, 2 * time.Minute, os.ErrDeadlineExceeded},
		"small and silent": {500, 2100 * time.Millisecond, os.ErrDeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer time.Sleep(time.Hour)
			defer near.Close()
			go func() {
				_, _ = io.CopyN(io.Discard, far, int64(tc.bytes))
				time.Sleep(tc.response)
				_, _ = far.Write([]byte{1})
			}()
			c := &patientConn{Conn: near}
			err := c.SetDeadline(time.Now().Add(2 * time.Second))
			if err == nil {
				_, err = c.Write(make([]byte, tc.bytes))
			}
			if err == nil {
				_, err = c.Read(make([]byte, 1))
			}
			if !errors.Is(err, tc.want) {
				t.Errorf("%s: %v, want %v", name, err, tc.want)
			}
		})
	}
}

func TestOnlyAConnectionWithQueuedDataIsTransferring(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs TCP_INFO")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0") // accepts in the kernel, and never reads
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	c := &conn{raw: raw}
	if c.transferring(time.Hour) {
		t.Error("an idle connection is transferring")
	}
	for block := make([]byte, 1<<20); err == nil; _, err = raw.Write(block) {
		_ = raw.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
	}
	if !c.transferring(time.Hour) || c.transferring(0) {
		t.Errorf("with a full queue: transferring within an hour is %t, within no time %t", c.transferring(time.Hour), c.transferring(0))
	}
}
