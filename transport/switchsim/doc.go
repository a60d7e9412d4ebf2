// Package switchsim is a simulated telephony switch that speaks CSTA XML (ECMA-323, ECMA-354) to CTI clients, or Xsi as
// BroadWorks does, AMI as Asterisk does, or ESL as FreeSWITCH does: the far end of Holdline's link drivers, and the judge of what those send. It puts together what the
// packages below it are, and serves it over HTTP. It never pauses, holds or sends again for a client's sake, and shares no
// code with the codecs under test. For BER, callers wrap its connections with package cstaber.
//
//	model      calls, devices, agents, queues, the people who make traffic: everything that is so, and no protocol
//	host       lets the model live in real time, with faults, for any number of faces
//	cstaface   CSTA XML over TCP
//	xsiface    Xsi over HTTP
//	amiface    Asterisk's Manager Interface over TCP
//	eslface    FreeSWITCH's event socket over TCP
//
// Another protocol is another face: a package that has the methods of host.Face, and a field in Options.
//
// # HTTP
//
//	GET  /truth          everything that is so: calls, agents, devices, counters, with the sequence of the last change
//	GET  /events?since=N all changes after sequence N, of the last 20000
//	GET  /requests       each client request: who, what, executed or not, result
//	GET  /messages       how often each message was received and sent, by root element
//	GET  /violations     what clients sent against the standard
//	GET  /associations   who is connected
//	GET  /xsi            what is so as Xsi speaks of it: users' calls, channel sets, subscriptions
//	GET  /ami            what is so as Asterisk speaks of it: channels' parts in calls, agents
//	GET  /esl            the connections that FreeSWITCH's channels show, by call
//	POST /traffic        {"calls_per_second": 50}
//	POST /do             one move at a phone, see model.Move: {"action": "inbound", "to": "1900"} returns {"call": "770001", …}
//	POST /fault/KIND     one fault, see host.Fault
package switchsim
