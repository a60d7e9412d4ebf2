package cstalink

import (
	"bufio"
	"encoding/hex"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Messages of a BER switch, in hex.
const (
	berAccepted = "6105a203020100"
	berRejected = "610ca203020101a305a10302010d"
	berNormal   = "a10c020101020200d330030a0102"
)

// berSwitch sends its script after the association request, and lists what it receives.
func berSwitch(nc net.Conn, script []string, received chan<- []string) {
	var all []string
	for in := bufio.NewReader(nc); ; {
		frame, err := cstaber.FramingLength.ReadFrame(in, nil)
		if err != nil {
			received <- all
			return
		}
		if all = append(all, hex.EncodeToString(frame[2:])); len(all) > 1 {
			continue
		}
		go func() {
			for _, digits := range script {
				message, _ := hex.DecodeString(digits)
				_, _ = nc.Write(append([]byte{0, byte(len(message))}, message...))
				time.Sleep(time.Millisecond)
			}
		}()
	}
}

func TestBERAssociation(t *testing.T) {
	const statusResult = "a20b0201013006020200d30500"
	for name, x := range map[string]struct {
		script []string
		ends   string // the error; empty: the link stays up until it is closed
		sent   string // after the association request
	}{
		"released by us":    {script: []string{berAccepted, berNormal}, sent: statusResult + " 6203800100"},
		"rejected":          {script: []string{berRejected}, ends: "authentication failure; check login_file"},
		"Phase II":          {script: []string{"6112a203020100be0b2809a007a0050303004000"}, ends: "Phase I or II", sent: "6403800100"},
		"silent":            {ends: "check encoding and framing"},
		"released":          {script: []string{berAccepted, berNormal, "6203800100"}, ends: "released", sent: statusResult + " 6303800100"},
		"aborted":           {script: []string{berAccepted, berNormal, "6403800100"}, ends: "aborted", sent: statusResult},
		"malformed event":   {script: []string{berAccepted, berNormal, "a1080201020201153000"}, sent: statusResult + " a406020102810102 6203800100"},
		"malformed request": {script: []string{berAccepted, berNormal, "a1080201020201493000"}, sent: statusResult + " a406020102810102 6203800100"},
		"unknown request":   {script: []string{berAccepted, berNormal, "a109020102020275300500"}, sent: statusResult + " a406020102810101 6203800100"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ours, theirs := net.Pipe()
				received := make(chan []string)
				go berSwitch(theirs, x.script, received)
				c, err := Open(t.Context(), ours, Options{
					Encoding: "ber", BERLogin: cstaber.Login{User: "ab", Password: "pw"}, Logger: hclog.NewNullLogger(),
					Associate: time.Second, RequestTimeout: time.Second, WriteTimeout: time.Second, Stall: time.Second, MaxOutstanding: 4, PerSecond: 100,
				})
				time.Sleep(100 * time.Millisecond)
				if c != nil {
					err = c.Err()
					c.Close()
				}
				if (err == nil) != (x.ends == "") || err != nil && !strings.Contains(err.Error(), x.ends) || errors.Is(err, driver.ErrDenied) != (name == "rejected") {
					t.Errorf("the link ended with %v, want %q", err, x.ends)
				}
				if got := <-received; !strings.Contains(got[0], "0402616204027077") || strings.Join(got[1:], " ") != x.sent {
					t.Errorf("the switch received %s, want the login and %s", got, x.sent)
				}
			})
		})
	}
}
