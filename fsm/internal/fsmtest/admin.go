package fsmtest

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Alarm has the leader of term 1 say what it found.
func (r *Rig) Alarm(c *fsmpb.ChangeAlarms) *fsm.Refusal {
	r.Helper()
	c.Term = max(c.Term, 1)
	return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: c}})[0].Err
}

// Alarms are those in the state: the name, the object, how often, and how it is.
func (r *Rig) Alarms() string {
	var all []string
	for a := range r.M.View().Alarms() {
		all = append(all, fmt.Sprintf("%d %s %s %d %t %d", a.Id, a.Name, a.Object, a.Count, a.ClearedMs == 0, a.Told))
	}
	return strings.Join(all, "\n")
}

func PutDevices(seed bool, ds ...*fsmpb.DeviceSetup) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: ds, Seed: seed}}}
}

// Subscribe returns the commands that register a node and replace its subscriptions.
func Subscribe(node string, items ...*fsmpb.Subscription) []*fsmpb.Command {
	return []*fsmpb.Command{
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: node, Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: node, Items: items}}},
	}
}
