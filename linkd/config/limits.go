package config

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// Limits of a configuration file. They bound the time and memory that a node spends on one.
const (
	MaxBytes   = textfile.MaxBytes // of the file, as UTF-8
	MaxDNs     = api.MaxDevices    // of all switches, including those of ranges
	MaxNesting = 32                // of blocks, brackets and template sequences

	maxRange        = 100_000   // numbers of one dn_range
	maxOtherBlocks  = 20_000    // other than dn and dn_range
	maxSettings     = 200       // of one block
	maxSettingBytes = 300 << 10 // of one setting
	maxOperators    = 256       // of one setting
	maxErrors       = 100       // reading stops after so many

	// MaxDNBytes bounds one dn block as export writes it, for DNs that are set through the API.
	MaxDNBytes = 64 << 10
)

// CountDNs returns the number of DNs of all switches.
func (s *Shared) CountDNs() (n int) {
	for i := range s.Switches {
		n += s.Switches[i].countDNs()
	}
	return n
}

// CheckDNCount returns an error if the number of DNs would grow past MaxDNs.
func CheckDNCount(now, then int) error {
	if then > MaxDNs && then > now {
		return fmt.Errorf("the cluster would have %d DNs, and the limit is %d", then, MaxDNs)
	}
	return nil
}

// CheckGrowth returns an error if replacing now by s would leave a configuration whose
// export exceeds the limits of a file. A change that does not grow it is always allowed.
func (s *Shared) CheckGrowth(now *Shared) error {
	if err := CheckDNCount(now.CountDNs(), s.CountDNs()); err != nil {
		return err
	}
	if s.maxSize() <= MaxBytes {
		return nil
	}
	if n := len(s.Write()); n > MaxBytes && n > len(now.Write()) {
		return fmt.Errorf("the cluster's export would have %d bytes and could not be restored: the limit is %d MiB", n, MaxBytes>>20)
	}
	return nil
}

// maxSize is an upper bound of the length of Write's result. It is quick, because it writes no dn block.
func (s *Shared) maxSize() (size int) {
	rest := *s
	rest.Switches = slices.Clone(s.Switches)
	for i := range rest.Switches {
		for _, dn := range rest.Switches[i].DNs {
			size += dn.MaxSize()
		}
		rest.Switches[i].DNs = nil
	}
	return size + len(rest.Write())
}
