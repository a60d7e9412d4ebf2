package process

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"syscall"
	"testing"
)

func TestHugePages(t *testing.T) {
	if mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled"); err != nil || bytes.Contains(mode, []byte("[never]")) {
		t.Skip("this system gives no huge pages")
	}
	debug.SetGCPercent(100) // daemons of other tests may have left another one
	runtime.GC()
	if err := HugePages(); err != nil {
		t.Fatal(err)
	}
	goal := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}}
	if metrics.Read(goal); goal[0].Value.Uint64() > 256<<20 {
		t.Errorf("the next collection waits for a heap of %d octets", goal[0].Value.Uint64())
	}
	// Whether the kernel has huge pages left varies, so the test looks for the advice.
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	var size, advised int64
	for line := range bytes.Lines(maps) {
		if rest, ok := bytes.CutPrefix(line, []byte("Size:")); ok {
			if _, err := fmt.Sscan(string(rest), &size); err != nil {
				t.Fatal(err)
			}
		}
		if bytes.HasPrefix(line, []byte("VmFlags:")) && bytes.Contains(line, []byte(" hg")) {
			advised += size << 10
		}
	}
	if advised < heapMost {
		t.Errorf("huge pages are requested for %d bytes, want %d", advised, int64(heapMost))
	}
}

// The runtime zeroes a large allocation that begins on pages which were used before.
func TestHugePagesTouchLittleMemory(t *testing.T) {
	if os.Getenv("HOLDLINE_FRESH_HEAP") == "" {
		fresh := exec.Command(os.Args[0], "-test.run=^TestHugePagesTouchLittleMemory$")
		fresh.Env = append(os.Environ(), "HOLDLINE_FRESH_HEAP=1")
		if out, err := fresh.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	garbage := make([]byte, 16<<20)
	runtime.KeepAlive(garbage)
	runtime.GC()
	_ = HugePages() // fails without huge pages, and must touch no more then
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := bytes.Cut(status, []byte("VmHWM:"))
	var peakKB int
	if _, err := fmt.Sscan(string(rest), &peakKB); err != nil || peakKB > 256<<10 {
		t.Errorf("peak resident memory is %d MB (%v)", peakKB>>10, err)
	}
}

func TestHugePagesStayWithinTheLimitOnData(t *testing.T) {
	const limited = "HOLDLINE_TEST_LIMITED"
	if os.Getenv(limited) == "" {
		child := exec.Command(os.Args[0], "-test.run=^TestHugePagesStayWithinTheLimitOnData$")
		child.Env = append(os.Environ(), limited+"=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Errorf("%v: %.300s", err, out)
		}
		return
	}
	if isInstrumented() {
		t.Skip("the race detector's own memory exceeds the limit")
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: heapMost, Max: heapMost}); err != nil {
		t.Fatal(err)
	}
	_ = HugePages() // it fails without huge pages
	if got := ReadMemoryLimits().Data; got != heapMost {
		t.Errorf("the limit on data is read as %d", got)
	}
}

func isInstrumented() bool {
	build, _ := debug.ReadBuildInfo()
	return slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
