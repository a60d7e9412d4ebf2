package ciscoserver

import (
	"encoding/binary"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/ged188"
	"google.golang.org/protobuf/proto"
)

// tagSkillGroupNumber is a field of SET_AGENT_STATE_REQ, once for each skill group.
const tagSkillGroupNumber ged188.Tag = 62

// skillGroups returns the numbers of the skill groups that a request names. Clients write 0 or None for none.
func skillGroups(m *ged188.Message) (groups []string) {
	for _, f := range m.Fields {
		if f.Tag != tagSkillGroupNumber || len(f.Data) != 4 {
			continue
		}
		if n := binary.BigEndian.Uint32(f.Data); n != 0 && n != ged188.None {
			groups = append(groups, strconv.FormatUint(uint64(n), 10))
		}
	}
	return groups
}

// joinSkillGroups checks each skill group of a log-on as a queue. A request to the switch has room for one,
// so r gets it only if there is no other.
func (c *conn) joinSkillGroups(r *fsmpb.Request, groups []string) error {
	if r.Service != fsmpb.Service_SET_AGENT_STATE {
		return nil
	}
	join := proto.CloneOf(r)
	for _, join.Group = range groups {
		if err := c.AllowGroup(join); err != nil {
			return err
		}
	}
	if len(groups) == 1 && r.Option == string(csta.RequestLoggedOn) && c.canJoin(groups[0]) {
		r.Group = groups[0]
	}
	return nil
}

// canJoin reports whether a log-on at the switch can name a group. BroadWorks has one log-on for all queues.
func (c *conn) canJoin(group string) bool {
	v := c.View()
	d, _ := v.Device(c.o.Switch, group)
	takesGroups := !v.Emulates(c.o.Switch) || c.Traits().Softswitch
	return takesGroups && d.GetKind() == fsmpb.DeviceKind_ACD
}
