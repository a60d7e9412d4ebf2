package clients

import (
	"sync"
	"testing"
	"testing/synctest"
)

func TestLongBacklogYieldsToAWaitingConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := make(Turns, 1)
		long, short := turn{of: turns}, turn{of: turns}
		read, servedAfter := 1, 0
		long.next()
		var waiting sync.WaitGroup
		waiting.Go(func() {
			short.next()
			servedAfter = read
			short.end()
		})
		synctest.Wait()
		for ; read < 3*recordsPerTurn; read++ {
			long.next()
		}
		long.end()
		if waiting.Wait(); servedAfter != recordsPerTurn || len(turns) != 0 {
			t.Errorf("served after %d records, want %d; %d turns are still held", servedAfter, recordsPerTurn, len(turns))
		}
	})
}
