package load

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/peers/relay"
	"github.com/holdline/holdline/cmd/bench/traffic/wire"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func honest(_ int, frame []byte) [][]byte { return [][]byte{frame} }

// rig has a relay between the switch and the T-Server; spoil may do something else with an event.
func rig(t *testing.T, spoil func(int, []byte) [][]byte) *Rig {
	t.Helper()
	r, err := startWith(t.Context(), 16, func(link string, devices []string) (string, []int, error) {
		between, err := relay.Open(t.Context(), link, devices)
		if err != nil {
			return "", nil, err
		}
		t.Cleanup(between.Close)
		n := 0
		between.Run(func(_ context.Context, event []byte) error {
			n++
			for _, frame := range spoil(n, event) {
				between.Tell(frame)
			}
			return nil
		})
		return between.Address(), nil, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

func TestEveryLoadCountsEachEventOnce(t *testing.T) {
	r := rig(t, honest)
	f, err := r.Closed(t.Context(), 4, 10*time.Millisecond, 100*time.Millisecond)
	if err != nil || f.Events == 0 || f.Latency.N != f.Events || f.PerSecond <= 0 || f.Latency.P50 <= 0 || f.Latency.Max > 60000 {
		t.Fatalf("closed: %+v %v", f, err)
	}
	sum := uint32(0)
	for slot, n := range r.seen {
		sum += n
		if slot >= 4 && n != 0 {
			t.Errorf("closed: slot %d had %d events, 4 are in parallel", slot, n)
		}
	}
	if uint64(sum) != r.delivered.Load() {
		t.Errorf("closed: %d events were counted, %d came", r.delivered.Load(), sum)
	}
	o, err := r.Open(t.Context(), 1000, 200*time.Millisecond, time.Second, nil)
	if err != nil || o.Latency.N != o.Events || o.Events < 150 || float64(o.Events) > 1000*o.Seconds+1 {
		t.Errorf("open: %+v %v", o, err)
	}
	took, latency, err := r.Burst(t.Context(), 300)
	if err != nil || latency.N != 300 || took <= 0 || float64(latency.Max) > 1000*took.Seconds() {
		t.Errorf("burst: %v %+v %v", took, latency, err)
	}
}

func TestALoadFailsOnAnyFault(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(int, []byte) [][]byte
		want  string
	}{
		"an event twice": {func(n int, frame []byte) [][]byte {
			if n == 20 {
				return [][]byte{frame, frame}
			}
			return [][]byte{frame}
		}, "duplicated, out of order"},
		"two events in the wrong order": {func() func(int, []byte) [][]byte {
			var kept []byte
			return func(n int, frame []byte) [][]byte {
				switch n {
				case 20:
					kept = frame
					return nil
				case 36:
					return [][]byte{frame, kept}
				}
				return [][]byte{frame}
			}
		}(), "duplicated, out of order"},
		"an event that is lost": {func(n int, frame []byte) [][]byte {
			if n == 20 {
				return nil
			}
			return [][]byte{frame}
		}, "out of order"},
		"not normal any more": {func(n int, frame []byte) [][]byte {
			if n == 20 {
				return [][]byte{wire.Message(nil, "9000", "SystemStatus", "<systemStatus>disabled</systemStatus>")}
			}
			return [][]byte{frame}
		}, "disabled"},
	} {
		t.Run(name, func(t *testing.T) {
			r := rig(t, c.spoil)
			// In the order of the slots: event 20 and event 36 are of the same one.
			_, _, err := r.Burst(t.Context(), 64)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", fmt.Sprint(err), c.want)
			}
		})
	}
}
