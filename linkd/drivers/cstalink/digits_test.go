package cstalink

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// laggingState is a driver.Relay whose state has every call as unanswered.
type laggingState struct{ on bool }

func (s laggingState) Enabled() bool                      { return s.on }
func (laggingState) Active() bool                         { return true }
func (laggingState) MonitorData(string) []byte            { return nil }
func (laggingState) Answered(string) (bool, bool)         { return true, false }
func (laggingState) StoreSecrets([]byte) *fsmpb.SecretRef { return &fsmpb.SecretRef{Number: 1} }

func TestDigitsAfterAnUncommittedAnswerAreNotStored(t *testing.T) {
	const (
		connection = `<callID>7</callID><deviceID>1000</deviceID>`
		digits     = `<DigitsDialedEvent NS><monitorCrossRefID>m</monitorCrossRefID><dialingConnection>` + connection +
			`</dialingConnection><dialingSequence>%s</dialingSequence></DigitsDialedEvent>`
	)
	for _, relayed := range []bool{false, true} {
		linked(t, func(o *Options) { o.Relay = laggingState{relayed} }, func(f *fake, c *Conn, s *sink) {
			watch(f, c, s, "1000", "m")
			f.event(fmt.Sprintf(digits, "5550"))
			f.event(`<EstablishedEvent NS><monitorCrossRefID>m</monitorCrossRefID><establishedConnection>` + connection + `</establishedConnection></EstablishedEvent>`)
			f.event(fmt.Sprintf(digits, "4711"))
			facts := s.told()
			if all := strings.Join(facts, "\n"); len(facts) != 3 || !strings.Contains(all, "5550") || strings.Contains(all, "4711") {
				t.Errorf("relay = %t: want three facts, with 5550 and without 4711:\n%s", relayed, all)
			}
		})
	}
}
