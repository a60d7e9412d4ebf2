package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// SizedLimit is a limit that grows with the provisioned DNs while its setting has the base value and
// is not listed in Settings.Fixed. Clusters of earlier releases store the base value by default.
type SizedLimit struct {
	Name       string
	Base       uint64
	perDN, top uint64
}

// FeedRecordsLimit lets the feed outlast the reattachment of all clients, in which each monitor adds
// a record to the events of that time. In an overloaded cluster, that takes up to a minute.
func FeedRecordsLimit() SizedLimit { return SizedLimit{"feed_records", 100_000, 16, 4 << 20} }

// FeedBytesLimit allows 256 bytes for each of those records.
func FeedBytesLimit() SizedLimit { return SizedLimit{"feed_bytes", 128 << 20, 16 * 256, 4 << 30} }

// MonitorsLimit lets one session monitor every DN, and as many calls.
func MonitorsLimit() SizedLimit { return SizedLimit{"monitors_per_session", 20_000, 2, 1_000_000} }

// Grows reports whether the limit grows, given its stored value.
func (l SizedLimit) Grows(s *fsmpb.Settings, stored uint64) bool {
	return stored == l.Base && !slices.Contains(s.Fixed, l.Name)
}

// For returns the grown limit for a number of DNs.
func (l SizedLimit) For(dns int) uint64 { return min(max(l.Base, l.perDN*uint64(dns)), l.top) }

func (s *Data) sized(l SizedLimit, stored uint64) uint64 {
	if s.Level < LevelSizedLimits || !l.Grows(s.Settings, stored) {
		return stored
	}
	return l.For(s.provisioned)
}

// MaxFeedRecords is the number of records that the feed keeps.
func (s *Data) MaxFeedRecords() uint32 {
	limit := FeedRecordsLimit()
	if s.Level < LevelLongerFeed {
		limit.perDN = 8
	}
	return uint32(s.sized(limit, uint64(s.Settings.FeedRecords)))
}

// MaxFeedBytes is the number of encoded bytes that the feed keeps.
func (s *Data) MaxFeedBytes() uint64 { return s.sized(FeedBytesLimit(), s.Settings.FeedBytes) }

// MaxMonitors is the number of monitors, and of route registrations, that one session may have.
func (s *Data) MaxMonitors() uint32 {
	return uint32(s.sized(MonitorsLimit(), uint64(s.Settings.MonitorsPerSession)))
}

// ProvisionedCount is the number of provisioned DNs of all switches.
func (s *Data) ProvisionedCount() int { return s.provisioned }

// countProvisioned maintains the number of provisioned DNs.
func (s *Data) countProvisioned(old, d *fsmpb.Device) {
	if old.GetProvisioned() {
		s.provisioned--
	}
	if d.GetProvisioned() {
		s.provisioned++
	}
}
