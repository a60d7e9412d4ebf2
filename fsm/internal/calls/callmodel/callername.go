package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// NameVariable is the call variable in which a link driver reports the caller's name.
const NameVariable = "callingName"

// dataFor returns the data that a call passes on to one with a caller. The name stays with its owner.
func (src *Source) dataFor(from *fsmpb.Call, caller string) *fsmpb.CallData {
	if from.Data == nil || from.Calling.GetId() == caller || !src.RecordsOnlyShown(from.Switch) {
		return from.Data
	}
	data := proto.CloneOf(from.Data)
	data.Variables = slices.DeleteFunc(data.Variables, func(v *fsmpb.Variable) bool { return v.Name == NameVariable })
	return data
}
