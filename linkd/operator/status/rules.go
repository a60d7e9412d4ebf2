package status

import (
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// findings is the result of a rule.
type findings = []*apipb.Finding

// A rule derives findings from a snapshot. It changes nothing, reads no clock, and knows no other rule's result.
type rule func(*snapshot) findings

// rules are the cluster's checks, in the order in which findings of one severity are listed. A check
// that needs only one node belongs in package diagnose.
var rules = []rule{
	unservedClients,
	lostSites,

	reportsOfNodes,
	unreachableNodes,
	laggingNodes,
	lostQuorum,
	divergedStates,
	differingSettings,
	heldUpgrade,
	troubledEdges,

	switchesOnTrial,
	unservedSwitches,
	unclaimedSwitches,
	differingServers,
	unreportedDevices,
	silentLinks,
	lostLinks,
	failingLogins,
	missingSpares,
	brokenAssumptions,
	troubledServers,
	differingPauses,

	lostProtection,
	lostEvents,

	absentClients,
	unprotectedClients,
	sessionLimit,
	monitorLimits,
	openGroups,

	expiringTokens,
	unfinishedChange,
	unknownPreferredSite,
	shortRecords,
	laggingArchives,
	missingArchives,
	missingLeader,
}

// blockedUpgradeRules replace rules while outdated members keep the cluster below fsm.OldestLevel. The other
// rules would report the consequences, with remedies that do not help.
var blockedUpgradeRules = []rule{blockedUpgrade, reportsOfNodes, unreachableNodes, laggingNodes, lostQuorum, divergedStates}

// ofNode returns a copy of a finding whose text continues a node's ID, as a whole sentence.
func ofNode(id string, f *apipb.Finding) *apipb.Finding {
	f = proto.CloneOf(f)
	f.Node, f.Text = id, strings.TrimSpace(id+" "+f.Text)
	return f
}
