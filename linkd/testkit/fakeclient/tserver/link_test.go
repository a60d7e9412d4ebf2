package tserver

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// A link that says nothing is asked once, and then left.
func TestHurry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		l := &link{conn: near, waiting: map[string]func(*element){}}
		began := time.Now()
		defer l.hurry(time.Second)()
		if _, asked, err := readFrame(far); err != nil || asked.name() != "RequestSystemStatus" || time.Since(began) != time.Second {
			t.Errorf("after %s it asks %v, %v", time.Since(began), asked, err)
		}
		l.heard.Store(true) // an answer
		if _, asked, err := readFrame(far); err != nil || asked.name() != "RequestSystemStatus" || time.Since(began) != 3*time.Second {
			t.Errorf("after %s it asks %v, %v", time.Since(began), asked, err)
		}
		if _, _, err := readFrame(far); err != io.EOF || time.Since(began) != 4*time.Second {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
	})
}
