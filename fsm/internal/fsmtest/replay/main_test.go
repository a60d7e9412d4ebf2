package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
)

// commands has two calls under one ID of the switch. The second continues under another ID after a gap.
const commands = `bootstrap {cluster_id: "test" level: 13}
put_switch {switch {name: "pbx" settings {name: "monitor_all" value: "true"}}}
put_link {link {name: "a" switch: "pbx"}}
put_devices {switch: "pbx" devices {id: "100"}}
claim_link {switch: "pbx" link: "a" node: "n1" term: 1}
fact {link: "a" epoch: 1 ordinal: 1 monitor {device: "100" up: true}}
fact {link: "a" epoch: 1 ordinal: 2 device_snapshot {device: "100" calls_known: true}}
fact {link: "a" epoch: 1 ordinal: 3 call {via: "100" type: DELIVERED subject {call: "x" device: "100"} calling {kind: DEVICE id: "444"}}}
fact {link: "a" epoch: 1 ordinal: 4 call {via: "100" type: CALL_CLEARED subject {call: "x"}}}
fact {link: "a" epoch: 1 ordinal: 5 call {via: "100" type: DELIVERED subject {call: "x" device: "100"} calling {kind: DEVICE id: "555"}}}
claim_link {switch: "pbx" link: "a" node: "n2" term: 1}
fact {link: "a" epoch: 2 ordinal: 1 monitor {device: "100" up: true}}
fact {link: "a" epoch: 2 ordinal: 2 call {via: "100" type: ESTABLISHED subject {call: "y" device: "100"}}}
fact {link: "a" epoch: 2 ordinal: 3 device_snapshot {device: "100" began: 2 calls_known: true calls {call: "y" state: CONNECTED far {kind: DEVICE id: "555"}}}}`

func writeFile(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "log.jsonl")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// writeLog writes one entry per command.
func writeLog(t *testing.T) string {
	var log strings.Builder
	for i, command := range strings.Split(commands, "\n") {
		e := new(fsmpb.Entry)
		if err := prototext.Unmarshal(fmt.Appendf(nil, "time_ms: %d commands {%s}", 1000*(i+1), command), e); err != nil {
			t.Fatal(err)
		}
		data, err := proto.Marshal(e)
		if err == nil {
			err = json.NewEncoder(&log).Encode(entry{uint64(i + 1), 1, data})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return writeFile(t, log.String())
}

func TestReplayFollowsOneCall(t *testing.T) {
	log := writeLog(t)
	outline := regexp.MustCompile(`(?m)^(call \d+|# entry \d+|verdict: .*|record: call:\{type:\w+)`)
	for call, want := range map[string][]string{
		"": {"call 1", "call 2"},
		"2": {
			"# entry 10", "verdict: NewCall", "record: call:{type:DELIVERED",
			"# entry 11", "verdict: applied",
			"# entry 13", "verdict: waits until entry 14",
			"# entry 14", "verdict: Transition", "record: call:{type:ESTABLISHED",
			"# entry 14", "verdict: applied",
		},
	} {
		var out strings.Builder
		if err := run(append([]string{log}, strings.Fields(call)...), &out); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, outline.FindAllString(out.String(), -1)); diff != "" {
			t.Errorf("call %q (-want +got):\n%s\n%s", call, diff, &out)
		}
	}
}

func TestBadInputIsRejected(t *testing.T) {
	for want, args := range map[string][]string{
		"usage":         nil,
		`no call "3"`:   {writeLog(t), "3"},
		`no call "x"`:   {writeLog(t), "x"},
		"read entry 1":  {writeFile(t, "")},
		"read entry 2":  {writeFile(t, `{"Index":1} {"Ind`)},
		"lacks entry 2": {writeFile(t, `{"Index":1} {"Index":3}`)},
	} {
		err := run(args, new(strings.Builder))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("replay %q: %v, want an error with %q", args, err, want)
		}
	}
}
