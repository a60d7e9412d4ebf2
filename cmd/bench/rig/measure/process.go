package measure

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// ProcessTime is the CPU time that a process has used; 0 where that is not known.
func ProcessTime(pid int) time.Duration { return processTime(pid) }

// ResidentMiB is the resident memory of a process; 0 where that is not known.
func ResidentMiB(pid int) int {
	var size, resident int
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	_, _ = fmt.Sscan(string(data), &size, &resident)
	return resident * os.Getpagesize() >> 20
}

// WrittenBytes is how much a process has written to disks, in whole pages; 0 where that is not known.
func WrittenBytes(pid int) (n int64) {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	_, value, _ := strings.Cut(string(data), "\nwrite_bytes:")
	_, _ = fmt.Sscan(value, &n)
	return n
}
