package operator

import (
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Kind is a kind of finding.
type Kind int

// What can need a person. docs/guides/monitoring.md says of each what it means and what to do.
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
	serverLost
	serverDuplicate
	pauseDiffers
	recordsShort
	archiveBehind
	archiveMissing
	tokenRejected
	clientAbsent
	clientUnprotected
	linkEventless
	moveWaiting
	clientLostEvents
	loginFailing
	switchPending
	clientsUnserved
	EdgeInMemory
	switchOnTrial
	trialLimited
	upgradeHeld
	holdMissing
	contextMissing
	contextDiffers
	dnMissing
	agentMissing
	MemoryShort
	subscriptionRefused
)

// kinds have a name for programs, and the nearest probable cause of ITU-T X.733, spelled as
// in IANA-ITU-ALARM-TC-MIB.
var kinds = [...]struct{ name, cause string }{
	LinkLost:             {"link_lost", "communicationsSubsystemFailure"},
	LinkSilent:           {"link_silent", "excessiveResponseTime"},
	NoSpareLink:          {"no_spare_link", "lossOfRedundancy"},
	SwitchOutOfService:   {"switch_out_of_service", "outOfService"},
	SwitchImpaired:       {"switch_impaired", "performanceDegraded"},
	DevicesUnheard:       {"devices_unheard", "informationMissing"},
	StuckCallsCleared:    {fsm.StuckCallsCleared, "informationMissing"},
	NodeUnreachable:      {"node_unreachable", "unavailable"},
	NodeNotReady:         {"node_not_ready", "underlyingResourceUnavailable"},
	NodeBehind:           {"node_behind", "delayedInformation"},
	NodeOutside:          {"node_outside", "lossOfRedundancy"},
	NodeOpen:             {"node_open", "configurationOrCustomizationError"},
	NodeDrained:          {"node_drained", "outOfService"},
	NodeAlone:            {"node_alone", "communicationsSubsystemFailure"},
	NoLeader:             {"no_leader", "unavailable"},
	NoMajority:           {"no_majority", "protectionMechanismFailure"},
	VotesMissing:         {"votes_missing", "lossOfRedundancy"},
	TwoClusters:          {"two_clusters", "databaseInconsistency"},
	NotFormed:            {"not_formed", "underlyingResourceUnavailable"},
	PeerUnknown:          {"peer_unknown", "configurationOrCustomizationError"},
	FileDiffers:          {"file_differs", "configurationOrCustomizationError"},
	ChangeGoesOn:         {"change_goes_on", "configurationOrCustomizationError"},
	StrangersServed:      {"strangers_served", "configurationOrCustomizationError"},
	StatesDiffer:         {"states_differ", "databaseInconsistency"},
	StateNotSaved:        {"state_not_saved", "storageCapacityProblem"},
	ClockDiffers:         {"clock_differs", "timingProblem"},
	DiskNearlyFull:       {"disk_nearly_full", "storageCapacityProblem"},
	DiskSlow:             {"disk_slow", "performanceDegraded"},
	DiskStalled:          {"disk_stalled", "underlyingResourceUnavailable"},
	CertificateEnds:      {"certificate_ends", "keyExpired"},
	CertificateMismatch:  {"certificate_mismatch", "configurationOrCustomizationError"},
	TokenEnds:            {"token_ends", "keyExpired"},
	tokenRejected:        {"token_rejected", "authenticationFailure"},
	ListenerUseless:      {"listener_useless", "configurationOrCustomizationError"},
	ClientRefused:        {"client_refused", "configurationOrCustomizationError"},
	clientAbsent:         {"client_absent", "communicationsSubsystemFailure"},
	clientUnprotected:    {"client_unprotected", "configurationOrCustomizationError"},
	clientsUnserved:      {"clients_unserved", "outOfService"},
	EdgeInMemory:         {"edge_in_memory", "underlyingResourceUnavailable"},
	clientLostEvents:     {fsm.ClientLostEvents, "informationMissing"},
	loginFailing:         {"login_failing", "authenticationFailure"},
	switchPending:        {"switch_pending", "configurationOrCustomizationError"},
	LimitReached:         {"limit_reached", "resourceAtOrNearingCapacity"},
	SiteCutOff:           {"site_cut_off", "communicationsSubsystemFailure"},
	AlarmsWait:           {"alarms_wait", "communicationsSubsystemFailure"},
	DNSFailing:           {"dns_failing", "underlyingResourceUnavailable"},
	SettingIgnored:       {"setting_ignored", "configurationOrCustomizationError"},
	SecretUnusable:       {"secret_unusable", "configurationOrCustomizationError"},
	SiteUnknown:          {"site_unknown", "configurationOrCustomizationError"},
	MonitorsRefused:      {"monitors_refused", "informationMissing"},
	ServersDiffer:        {"servers_differ", "configurationOrCustomizationError"},
	serverLost:           {"server_lost", "lossOfRedundancy"},
	serverDuplicate:      {"server_duplicate", "configurationOrCustomizationError"},
	pauseDiffers:         {"pause_differs", "databaseInconsistency"},
	WebhookFailing:       {"webhook_failing", "communicationsSubsystemFailure"},
	EdgeUnreachable:      {"edge_unreachable", "unavailable"},
	EdgeOutdated:         {"edge_outdated", "versionMismatch"},
	GroupsOpen:           {"groups_open", "configurationOrCustomizationError"},
	AliasMissing:         {driver.AliasMissing, "configurationOrCustomizationError"},
	PublicNumbersMissing: {driver.PublicNumbersMissing, "configurationOrCustomizationError"},
	ModuleMissing:        {driver.ModuleMissing, "configurationOrCustomizationError"},
	switchOnTrial:        {"switch_on_trial", "configurationOrCustomizationError"},
	trialLimited:         {"trial_limited", "resourceAtOrNearingCapacity"},
	upgradeHeld:          {"upgrade_held", "versionMismatch"},
	holdMissing:          {"hold_missing", "versionMismatch"},
	contextMissing:       {driver.ContextMissing, "configurationOrCustomizationError"},
	contextDiffers:       {driver.ContextDiffers, "configurationOrCustomizationError"},
	dnMissing:            {driver.DNMissing, "configurationOrCustomizationError"},
	agentMissing:         {driver.AgentMissing, "configurationOrCustomizationError"},
	subscriptionRefused:  {"subscription_refused", "resourceAtOrNearingCapacity"},
	linkEventless:        {"link_eventless", "lossOfSignal"},
	moveWaiting:          {"move_waiting", "delayedInformation"},
	AssumptionBroken:     {"assumption_broken", "timingProblem"},
	MemoryShort:          {"memory_short", "resourceAtOrNearingCapacity"},
	recordsShort:         {"records_short", "resourceAtOrNearingCapacity"},
	archiveBehind:        {"archive_behind", "delayedInformation"},
	archiveMissing:       {"archive_missing", "informationMissing"},
	Overloaded:           {"overloaded", "congestion"},
	SettingsDiffer:       {"settings_differ", "configurationOrCustomizationError"},
}

// How a finding, or the cluster, is. Degraded: it serves, and something that should be there
// is missing. Unhealthy: something isn't served.
const (
	OK         = "ok"
	Degraded   = "degraded"
	Unhealthy  = "unhealthy"
	leaderless = "no_leader"
)

// Kinds are the names of all kinds.
func Kinds() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Cause is the probable cause of the kind with a name.
func Cause(name string) string {
	for _, k := range kinds {
		if k.name == name {
			return k.cause
		}
	}
	return "other"
}

// Finding is one of this kind about an object, of which there is one for each of them.
func (k Kind) Finding(health, object, todo, text string, args ...any) *apipb.Finding {
	return &apipb.Finding{Name: kinds[k].name, Object: object, Health: health, Todo: todo, Text: fmt.Sprintf(text, args...)}
}

func (k Kind) matches(f *apipb.Finding) bool { return f.Name == kinds[k].name }
