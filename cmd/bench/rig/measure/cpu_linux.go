package measure

import (
	"bytes"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// tick is the unit of processor times in /proc: USER_HZ is 100 on every
// processor that Go runs on.
const tick = 10 * time.Millisecond

// processTime is the CPU time that a process has used, 0 if it is gone. It reads the clock that
// clock_getcpuclockid(3) returns, because /proc counts in ticks.
func processTime(pid int) time.Duration {
	const schedulerClock, highestPID = 2, 1 << 22
	if pid <= 0 || pid > highestPID { // the clock's ID would be that of this process
		return 0
	}
	var t unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|schedulerClock), &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// machineTime is the time that all processors were busy since the start, and
// whether that is known.
func machineTime() (time.Duration, bool) {
	data, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, false
	}
	line, _, _ := bytes.Cut(data, []byte("\n"))
	fields := bytes.Fields(line)
	if len(fields) < 9 || string(fields[0]) != "cpu" {
		return 0, false
	}
	var busy time.Duration
	for i, f := range fields[1:9] { // user nice system idle iowait irq softirq steal
		if i != 3 && i != 4 {
			busy += ticks(f)
		}
	}
	return busy, true
}

func ticks(field []byte) time.Duration {
	n, _ := strconv.ParseInt(string(field), 10, 64)
	return time.Duration(n) * tick
}
