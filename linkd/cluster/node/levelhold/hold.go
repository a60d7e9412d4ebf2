package levelhold

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Variable is the name of the setting.
const Variable = "HOLDLINE_HOLD_LEVEL"

// Parse returns the level in a value of Variable, or 0 for an empty one. A mistake is an error, because
// ignoring it would make the upgrade final.
func Parse(value string) (uint32, error) {
	if value == "" {
		return 0, nil
	}
	level, err := strconv.ParseUint(strings.TrimSpace(value), 10, 32)
	switch {
	case err != nil, level == 0, level > fsm.MaxLevel:
		return 0, fmt.Errorf("%s is %q: use a feature level from %d to %d, such as %[3]d to keep the way back to version 0.%[3]d", Variable, value, fsm.OldestLevel, fsm.MaxLevel)
	case level < fsm.OldestLevel:
		return 0, fmt.Errorf("%s is %d, but this version serves only from feature level %d: "+
			"if the cluster is still held at level %[2]d, reinstall the previous version and finish that upgrade first; "+
			"otherwise remove the variable (usually in /etc/default/holdline), or set it to %[3]d", Variable, level, fsm.OldestLevel)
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
func Holds(n *fsmpb.Node) bool { return n.Level < Supported(n) }

// Supported returns the highest level of a node's version, or 0 if the version names none.
func Supported(n *fsmpb.Node) (level uint32) {
	if _, err := fmt.Sscanf(n.GetVersion(), "0.%d.", &level); err != nil {
		return 0
	}
	return level
}
