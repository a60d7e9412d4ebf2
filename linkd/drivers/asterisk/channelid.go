package asterisk

import (
	"crypto/sha256"
	"fmt"
	"strconv"
)

// intentName names the request among those of all clusters.
func (r *request) intentName() string { return fmt.Sprintf("holdline-%s-%d", r.o.Cluster, r.Intent) }

// channelID is the ID of the first channel that an intent makes. Asterisk makes no second one while it lives.
// It has 30 characters, because FreePBX's CDR table holds 32, and the second half of a Local pair adds two.
// byAge orders these IDs by their intents.
func (r *request) channelID() string {
	cluster := sha256.Sum256([]byte(r.o.Cluster))
	return fmt.Sprintf("holdline-%x%013s", cluster[:4], strconv.FormatUint(r.Intent, 36))
}
