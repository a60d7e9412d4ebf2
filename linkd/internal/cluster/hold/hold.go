package hold

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Variable is the name of the setting.
const Variable = "HOLDLINE_HOLD_LEVEL"

// oldest is the first release to which a cluster can return.
const oldest = 15

// Parse returns the level in a value of Variable, or 0 for an empty one. A mistake is an error, because
// ignoring it would make the upgrade final.
func Parse(value string) (uint32, error) {
	if value == "" {
		return 0, nil
	}
	level, err := strconv.ParseUint(strings.TrimSpace(value), 10, 32)
	if err != nil || level < oldest || level > fsm.MaxLevel {
		return 0, fmt.Errorf("%s is %q: use a feature level from %d to %d, such as %d to keep the way back to version 0.%[5]d", Variable, value, oldest, fsm.MaxLevel, fsm.MaxLevel-1)
	}
	return uint32(level), nil
}

// Offered returns the level that a node offers under a hold, which may be 0. Edges hold nothing, so that
// the end of an upgrade disconnects no T-Server.
func Offered(held uint32, edge bool) uint32 {
	if held == 0 || edge {
		return fsm.MaxLevel
	}
	return held
}

// Holds reports whether a node offers less than its version supports.
func Holds(n *fsmpb.Node) bool {
	var supported uint32
	_, err := fmt.Sscanf(n.Version, "0.%d.", &supported)
	return err == nil && n.Level < supported
}
