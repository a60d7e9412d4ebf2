package asterisk

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// agentEventsOf returns the states of the agent 1101 between its logon and its logoff.
func agentEventsOf(t *testing.T, events []*ami.Message) string {
	p := followingScene(t, scope{}).p
	var states []string
	p.Emit = func(f *fsmpb.Fact) {
		state, isState := strings.CutSuffix(f.GetAgent().GetType().String(), "_EVENT")
		if isState && f.GetAgent().Device == "1101" {
			states = append(states, strings.TrimPrefix(state, "AGENT_"))
		}
	}
	for _, m := range events {
		p.Take(m)
	}
	return strings.Join(states, " ")
}

func TestPickupFreesTheMember(t *testing.T) {
	if got := agentEventsOf(t, agentRecording(t, "pickup-direct")); got != "READY" {
		t.Errorf("got %q, want only READY", got)
	}
}

var wholeSeconds = regexp.MustCompile(`(Timestamp|LastCall): [1-9]\d*`)

// withLateQueue returns a recording in which app_queue reports nothing for 5 s once the agent's call is over.
func withLateQueue(t *testing.T, name string) []*ami.Message {
	blocks := strings.Split(unzip(t, "testdata/agents/"+name+".txt.gz"), "\r\n\r\n")
	end := slices.IndexFunc(blocks, regexp.MustCompile(`^Event: (HangupRequest|BlindTransfer)`).MatchString)
	prompt, late := slices.Clone(blocks[:end]), []string(nil)
	for _, block := range blocks[end:] {
		if !strings.HasPrefix(block, "Event: Agent") && !strings.HasPrefix(block, "Event: QueueMember") {
			prompt = append(prompt, block)
			continue
		}
		late = append(late, wholeSeconds.ReplaceAllStringFunc(block, func(header string) string {
			key, value, _ := strings.Cut(header, ": ")
			seconds, _ := strconv.Atoi(value)
			return fmt.Sprintf("%s: %d", key, seconds+5)
		}))
	}
	events := parseBlocks(t, slices.Concat(prompt, late))
	slices.SortStableFunc(events, func(a, b *ami.Message) int { return strings.Compare(a.Get("Timestamp"), b.Get("Timestamp")) })
	return events
}

func TestAgentIsNotReadyBeforeALateWrapUp(t *testing.T) {
	for _, name := range []string{"wrap-up", "transfer"} {
		events := withLateQueue(t, name)
		const want = "READY BUSY WORKING_AFTER_CALL READY"
		if got := agentEventsOf(t, events); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
