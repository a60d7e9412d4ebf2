package cstalink

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestResetGrantsAnotherDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options()
		o.Association, o.Keepalive = "explicit", time.Hour
		f, opened := dial(t, o)
		id, _ := f.read()
		f.say(id, `<StartApplicationSessionPosResponse `+appNS+`><sessionID>1</sessionID><actualProtocolVersion>http://www.ecma-international.org/standards/ecma-323/csta/ed4</actualProtocolVersion><actualSessionDuration>60</actualSessionDuration></StartApplicationSessionPosResponse>`)
		f.say("0000", `<SystemStatus NS><systemStatus>normal</systemStatus></SystemStatus>`)
		f.read()
		r := <-opened
		defer r.c.Close()
		for _, step := range []struct {
			after time.Duration
			grant string
		}{
			{20 * time.Second, "<actualSessionDuration>15</actualSessionDuration>"},
			{5 * time.Second, ""},
			{5 * time.Second, "<actualSessionDuration>0</actualSessionDuration>"},
			{5 * time.Second, "<actualSessionDuration>45</actualSessionDuration>"},
			{15 * time.Second, ""},
		} {
			began := time.Now()
			id = f.expect(`<ResetApplicationSessionTimer ` + appNS + `><sessionID>1</sessionID><requestedSessionDuration>60</requestedSessionDuration></ResetApplicationSessionTimer>`)
			if d := time.Since(began); d != step.after {
				t.Errorf("reset after %v, want %v", d, step.after)
			}
			f.say(id, `<ResetApplicationSessionTimerPosResponse `+appNS+`>`+step.grant+`</ResetApplicationSessionTimerPosResponse>`)
		}
	})
}
