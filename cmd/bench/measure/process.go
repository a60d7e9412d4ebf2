package measure

import (
	"fmt"
	"os"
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
