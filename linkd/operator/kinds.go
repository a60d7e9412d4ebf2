package operator

import (
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Kind is a kind of finding, as a row number of the internal catalogue.
type Kind int

// The kinds that releases have exported. A new kind gets no constant.
const (
	LinkLost Kind = iota
	LinkSilent
	NoSpareLink
	SwitchOutOfService
	SwitchImpaired
	DevicesUnheard
	StuckCallsCleared
	NodeUnreachable
	NodeNotReady
	NodeBehind
	NodeOutside
	NodeOpen
	NodeDrained
	NodeAlone
	NoLeader
	NoMajority
	VotesMissing
	TwoClusters
	NotFormed
	PeerUnknown
	FileDiffers
	ChangeGoesOn
	StrangersServed
	StatesDiffer
	StateNotSaved
	ClockDiffers
	DiskNearlyFull
	CertificateEnds
	TokenEnds
	ListenerUseless
	ClientRefused
	LimitReached
	SiteCutOff
	AlarmsWait
	DNSFailing
	SiteUnknown
	MonitorsRefused
	SettingsDiffer
	SettingIgnored
	SecretUnusable
	ServersDiffer
	WebhookFailing
	EdgeUnreachable
	EdgeOutdated
	GroupsOpen
	AssumptionBroken
	AliasMissing
	PublicNumbersMissing
	ModuleMissing
	Overloaded
	DiskSlow
	DiskStalled
	CertificateMismatch

	EdgeInMemory Kind = 68
	MemoryShort  Kind = 77
)

// The health of a finding, or of the cluster.
const (
	OK        = finding.OK
	Degraded  = finding.Degraded
	Unhealthy = finding.Unhealthy
)

// Kinds are the names of all kinds.
func Kinds() (names []string) {
	for _, k := range finding.Kinds() {
		names = append(names, k.Name)
	}
	return names
}

// Cause is the probable cause of the kind with a name.
func Cause(name string) string {
	k, _ := finding.Lookup(name)
	return k.Cause
}

// Finding returns a finding of this kind about an object.
func (k Kind) Finding(health, object, todo, text string, args ...any) *apipb.Finding {
	return finding.Kinds()[k].New(health, object, todo, text, args...)
}
