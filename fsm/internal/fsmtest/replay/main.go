// Replay applies the Raft log that a failed simulation has kept. Without CALL it lists the calls.
// With it, it prints that call's facts, the call model's verdicts and the resulting records.
//
//	go run ./fsm/internal/fsmtest/replay FILE [CALL]
//
// FILE has one JSON object per Raft log entry, from index 1 on. CALL is the ID that CSTA clients or
// applications receive.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
)

// entry is a committed Raft log entry. Data is empty unless it has commands.
type entry struct {
	Index, Term uint64
	Data        []byte
}

func main() {
	err := run(os.Args[1:], os.Stdout)
	if err != nil {
		fmt.Fprintln(os.Stderr, "replay:", err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	if len(args) < 1 || len(args) > 2 {
		return errors.New("usage: replay FILE [CALL]")
	}
	log, err := readLog(args[0])
	if err != nil {
		return err
	}
	h, err := replay(log)
	if err != nil {
		return err
	}
	if len(args) == 1 {
		h.printCalls(out)
		return nil
	}
	id, err := strconv.ParseUint(args[1], 10, 64)
	call := h.find(id)
	if err != nil || call == 0 {
		return fmt.Errorf("the log has no call %q: omit it to list the calls", args[1])
	}
	h.printCall(out, call)
	return nil
}

func readLog(name string) (log []entry, _ error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for lines := json.NewDecoder(f); ; {
		var e entry
		err := lines.Decode(&e)
		next := uint64(len(log) + 1)
		switch {
		case err == io.EOF && len(log) > 0:
			return log, nil
		case err != nil:
			return nil, fmt.Errorf("read entry %d of %s: %w", next, name, err)
		case e.Index != next:
			return nil, fmt.Errorf("%s lacks entry %d", name, next)
		}
		log = append(log, e)
	}
}
