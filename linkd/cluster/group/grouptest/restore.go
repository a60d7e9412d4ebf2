package grouptest

import "github.com/holdline/holdline/fsm/fsmpb"

// SavedCalls encodes records as the calls of an fsmpb.Restore.
func SavedCalls(records ...*fsmpb.CallRecord) (calls [][]byte) {
	for _, c := range records {
		encoded, _ := c.MarshalVT() // it cannot fail
		calls = append(calls, encoded)
	}
	return calls
}
