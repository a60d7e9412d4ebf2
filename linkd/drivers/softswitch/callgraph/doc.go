// Package callgraph derives calls from the channels of a softswitch that reports its whole PBX.
//
// A call is a graph: channels that dials, bridges, rooms and local pairs join. A driver translates each
// event into the operations of a [Graph], inside [Graph.Apply], and receives the facts through Graph.Emit.
// The graph is a function of the events alone, their time included, so every node derives the same facts.
//
//	Channels    See, Create, EnterPhase, Pair, Hold, RetrieveSoon, RequestHangup, PartyHangsUp, EndDialplan, Hangup
//	Caller IDs  Present, KeepWithheld
//	Dials       BeginDial, Originate, EarlyMedia, EndDial
//	Bridges     EnterBridge, SwapIntoBridge, BridgeTwo, LeaveBridge, MergeBridges
//	Transfers   BlindTransfer, AttendedTransfer, Conference, PickUp, Park, Unpark
//	Queues      JoinQueue, GiveUpQueue, LeaveQueue, ExplainExit, KeepLine, OfferToLine, ConnectToLine, FreeLine
//	Agents      PutMember, RemoveMember, SetMembers, ConnectAgent, CompleteAgent
//	Dialplan    SetData, AddressTo, Voicemail, RouteStep, Collect, Record, Listen
//	Phones      SetEndpoint, SetEndpointSoon
//	Tenants     Locate, Disown, DisownData
//	Restarts    AwaitRecovery, Recover
//
// While the switch has a journal, calls are followed from their first channel to their last hang-up, also
// at no DN (course.go, ownership.go). The parties of other tenants are reported as one external party
// (sides.go, boundary.go).
//
// A connection starts from the PBX's lists ([Listing]). They hold less than the events did, so the active
// link replicates its graph ([Writer]), and a later connection continues from there ([Restore]).
//
// A driver reads the exported fields to translate requests. It sets only what the graph cannot derive: a
// channel's presentation, transfer rights, origin and event numbers, and a tap's Client and Mode.
//
// The package never parses a wire protocol, sends a command, or reads a clock.
package callgraph
