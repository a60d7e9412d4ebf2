package stored

import "strings"

// wording pairs a stored text, or its fixed part, with the text that is shown.
var wording = strings.NewReplacer(
	// Alarms and the audit log.
	"shows each as it comes: many in quiet times say that the switch loses events", "streams each correction; many outside a failover mean that the switch loses events",
	"accepted, and being carried out", "accepted, in progress",

	// The status of switches and links.
	"could not be compared with the switch", "could not be resynced",
	"the switch says ", "the switch reports ",
	"the switch did not answer for the monitor of device", "the switch did not respond to the monitor request for device",
	"this node is cut off from the others", "this node is partitioned",
	"handing over: read until another leader claims it", "planned switchover: the link is read until the next leader claims it",
	"a hot standby hears events that this link doesn't bring", "the link misses events that a hot standby receives",

	// The end of sessions and monitors.
	"the switch was taken out", "the switch was deleted",
	"no sign of life", "expired without a heartbeat",
	"taken up by session", "replaced by session",
	"nobody is connected to it, and another session of its client needs the place", "disconnected, and evicted for another session of its client",
	"its client has the most sessions of all, and another client needs one", "evicted at the session limit, because its client has the most sessions",
	"attached elsewhere", "attached to another connection",
	"its node was started anew", "its node restarted",
	"not claimed in time", "not restarted by its client in time",
	"its place was needed", "evicted to admit another connection",
	"no message of the client in time", "the client's idle timeout expired",
	"told to leave, and its session is wanted elsewhere", "another connection claimed its session",
	"the node doesn't serve clients now", "the node is not serving clients",
	"nobody knows this client here", "unknown client",
	"the client was deleted or is another one now", "its client block was deleted or changed",
)

// Text returns a stored reason, remedy or outcome as it is shown to operators. Any other text is
// returned unchanged.
func Text(s string) string { return wording.Replace(s) }
