package diagnose

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/diskhealth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// clocks are reported by the leader, which alone compares them.
func (d *Checks) clocks() (out []*apipb.Finding) {
	off := d.Node.Clocks()
	for _, id := range slices.Sorted(maps.Keys(off)) {
		how := "ahead of"
		if off[id] < 0 {
			how = "behind"
		}
		out = append(out, finding.ClockDiffers.New(finding.Degraded, id, "synchronise all hosts' clocks with NTP; otherwise log timestamps disagree and certificates may appear expired",
			"(leader) reports that %s's clock is %s %s its own", id, off[id].Abs().Round(time.Second), how))
	}
	return out
}

// Free space that the Raft log needs.
const (
	lowSpace = 1 << 30   // or a tenth of the disk, if that is less
	noSpace  = 128 << 20 // the next segment of the log, and a snapshot

	lowInodes = 1000 // or a tenth of all, if that is less
	noInodes  = 16   // the files of a start, the next segment and a snapshot
)

// diskFindings checks the disk under node.data_dir. A stalled file system could block the request
// for its free space.
func (d *Checks) diskFindings() []*apipb.Finding {
	id, remedy := d.Config.Node.ID, "check the storage under "+d.Config.Node.DataDir+" on that node, and other load on it"
	if d.DiskFault != nil {
		return []*apipb.Finding{finding.EdgeInMemory.New(finding.Degraded, id, remedy+"; then restart it while its client's HA peer is served",
			"serves from memory, because its data directory was unusable at its start: %v", d.DiskFault)}
	}
	switch d.Disk.State() {
	case diskhealth.Stalled:
		return []*apipb.Finding{finding.DiskSlow.New(finding.Unhealthy, id, remedy, "has a stalled data disk: events wait until it responds")}
	case diskhealth.Slow:
		return append(d.diskSpace(), finding.DiskSlow.New(finding.Degraded, id, remedy, "has a slow data disk: its clients receive events late"))
	}
	return d.diskSpace()
}

// diskSpace reports nothing for a disk that has failed, because the next write makes the node exit.
func (d *Checks) diskSpace() []*apipb.Finding {
	id, dir := d.Config.Node.ID, d.Config.Node.DataDir
	free, size, err := store.Room(dir)
	freeInodes, inodes, inodesErr := store.Inodes(dir)
	if err != nil || inodesErr != nil {
		return nil
	}
	switch space, files := diskHealth(free, size), inodeHealth(freeInodes, inodes); {
	case finding.Severity(files) > finding.Severity(space):
		return []*apipb.Finding{finding.DiskNearlyFull.New(files, id, "delete other files from the file system of "+dir+" on that node: without inodes it cannot restart or extend its Raft log",
			"has %d of %d inodes free on its data disk", freeInodes, inodes)}
	case space != finding.OK:
		return []*apipb.Finding{finding.DiskNearlyFull.New(space, id, "free disk space under "+dir+" on that node: it exits if it cannot write its Raft log",
			"has %d MiB of %d MiB free on its data disk", free>>20, size>>20)}
	}
	return nil
}

func inodeHealth(free, total uint64) string {
	switch {
	case total == 0:
	case free < noInodes:
		return finding.Unhealthy
	case free < min(total/10, lowInodes):
		return finding.Degraded
	}
	return finding.OK
}

func diskHealth(free, size uint64) string {
	switch {
	case free < noSpace:
		return finding.Unhealthy
	case free < min(size/10, lowSpace):
		return finding.Degraded
	}
	return finding.OK
}

func (d *Checks) dnsFindings() []*apipb.Finding {
	trouble := d.Names.Trouble()
	if trouble == "" {
		return nil
	}
	return []*apipb.Finding{finding.DNSFailing.New(finding.OK, d.Config.Node.ID,
		"check the host's DNS servers: a restart or an address change needs them", "is using cached DNS addresses: %s", trouble)}
}
