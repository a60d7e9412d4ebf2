// Package eslface is the simulated switch as a FreeSWITCH: its inbound event socket, with the channels,
// rooms, registrations and mod_callcenter agents that correspond to the model's calls and devices.
//
// It sends the events of FreeSWITCH 1.11.1 with the headers that describe a call, and has these habits:
//
//   - All connections receive one order. Event-Sequence has holes and steps back.
//   - Events that FreeSWITCH sends in either order come in a random one. BRIDGE can precede ANSWER.
//   - Responses overtake events, and a command holds its connection's events back.
//   - A connection that does not read loses events without notice.
//   - "show channels" lags, and keeps some dead channels.
//   - A transfer to an unknown number succeeds, and ends the call.
//
// A conference is a room, a route point is dialplan, and an agent has one status for all queues and no
// wrap-up time. Holdline's single-step transfer has no loopback here, and never returns. A consultation's
// loopback leaves 2 s after a transfer to a phone. The package never freezes one connection for another,
// and shares no code with the codec under test.
package eslface
