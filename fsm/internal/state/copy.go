package state

import "github.com/holdline/holdline/fsm/fsmpb"

// These copies are much faster than proto.Clone. They share lists and messages with the original,
// so those must be replaced, never changed.

// CopyCall returns a shallow copy of a call.
func CopyCall(c *fsmpb.Call) *fsmpb.Call {
	return &fsmpb.Call{
		Id: c.Id, Switch: c.Switch, Names: c.Names, Linkage: c.Linkage,
		Connections: c.Connections, Calling: c.Calling, Called: c.Called, LastRedirection: c.LastRedirection,
		Data: c.Data, BeganMs: c.BeganMs, BeganOffsetMs: c.BeganOffsetMs, ChangedMs: c.ChangedMs, Version: c.Version,
		Recent: c.Recent, Followers: c.Followers, LinkedTo: c.LinkedTo, Epoch: c.Epoch,
		Late: c.Late, NoControl: c.NoControl, Gone: c.Gone, ConsultedFrom: c.ConsultedFrom,
		Answered: c.Answered, Joined: c.Joined, Merged: c.Merged, Sites: c.Sites, Withheld: c.Withheld,
		WithheldParties: c.WithheldParties, Deferred: c.Deferred, Recordings: c.Recordings, Followed: c.Followed,
		SentTo: c.SentTo, Returned: c.Returned, Origin: c.Origin, EarlierParties: c.EarlierParties,
	}
}

// CopyConnection returns a copy of a connection.
func CopyConnection(x *fsmpb.Connection) *fsmpb.Connection {
	return &fsmpb.Connection{
		Device: x.Device, State: x.State, Epoch: x.Epoch, Ordinal: x.Ordinal, SinceMs: x.SinceMs, SwitchDevice: x.SwitchDevice, Offered: x.Offered,
		AlertingMs: x.AlertingMs, QueuedMs: x.QueuedMs, HeldMs: x.HeldMs, ConnectedMs: x.ConnectedMs, EndHeard: x.EndHeard, Stuck: x.Stuck,
	}
}

// CopyDevice returns a shallow copy of a device.
func CopyDevice(d *fsmpb.Device) *fsmpb.Device {
	return &fsmpb.Device{
		Switch: d.Switch, Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, ServiceFrom: d.ServiceFrom,
		OwnerClients: d.OwnerClients, Site: d.Site, DefaultRoute: d.DefaultRoute, Provisioned: d.Provisioned,
		FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName, WrapUpMs: d.WrapUpMs,
		Service: d.Service, SignedOnAt: d.SignedOnAt, Agents: d.Agents, Dnd: d.Dnd, Forwarding: d.Forwarding,
		Calls: d.Calls, Monitors: d.Monitors, MonitoredEpoch: d.MonitoredEpoch, Refused: d.Refused,
		RefusedEpoch: d.RefusedEpoch, VerifiedEpoch: d.VerifiedEpoch, Tries: d.Tries, Version: d.Version,
		ReleaseMs: d.ReleaseMs, FeatureOrdinal: d.FeatureOrdinal, FeatureEpoch: d.FeatureEpoch,
		Resync: d.Resync, DeferredOrdinal: d.DeferredOrdinal, DeferredEpoch: d.DeferredEpoch,
		Audit: d.Audit, Alerting: d.Alerting, Queued: d.Queued, Held: d.Held, Connected: d.Connected,
		Subscription: d.Subscription, Sequence: d.Sequence, Silent: d.Silent, Compared: d.Compared,
		Gap: d.Gap, HeldEvents: d.HeldEvents, MonitorData: d.MonitorData, MonitorPrivate: d.MonitorPrivate, Owed: d.Owed,
		EventsLost: d.EventsLost, Doubts: d.Doubts, WasOut: d.WasOut, Spellings: d.Spellings, MonitorDataAdds: d.MonitorDataAdds,
		JournalStart: d.JournalStart, Queues: d.Queues, Members: d.Members, JournalAgents: d.JournalAgents,
		Views: d.Views, AgentRequests: d.AgentRequests, PauseDiffersMs: d.PauseDiffersMs, Returned: d.Returned,
		CountedGap: d.CountedGap, UnmonitoredMs: d.UnmonitoredMs, MonitorDenied: d.MonitorDenied, Unknown: d.Unknown, Restart: d.Restart,
		Unrepaired: d.Unrepaired, HadQueueCall: d.HadQueueCall, WrapUpWait: d.WrapUpWait,
	}
}

// CopyLink returns a shallow copy of a link.
func CopyLink(l *fsmpb.Link) *fsmpb.Link {
	return &fsmpb.Link{
		Name: l.Name, Switch: l.Switch, Address: l.Address, Priority: l.Priority, Disabled: l.Disabled, LastEventMs: l.LastEventMs,
		Settings: l.Settings, Epoch: l.Epoch, LastOrdinal: l.LastOrdinal, Node: l.Node, Term: l.Term,
		Up: l.Up, SinceMs: l.SinceMs, Reason: l.Reason, Rejections: l.Rejections, RejectedMs: l.RejectedMs, Eventless: l.Eventless,
	}
}

// CopyRelayed returns a shallow copy of a relayed call.
func CopyRelayed(c *fsmpb.RelayedCall) *fsmpb.RelayedCall {
	return &fsmpb.RelayedCall{
		Id: c.Id, Switch: c.Switch, Name: c.Name, Model: c.Model, Linkage: c.Linkage, Parts: c.Parts, KeepMs: c.KeepMs, Merger: c.Merger, Sites: c.Sites, Calling: c.Calling,
		Awaited: c.Awaited, CallerLeft: c.CallerLeft,
	}
}

func copyCounters(c *fsmpb.Counters) *fsmpb.Counters {
	return &fsmpb.Counters{
		Call: c.Call, Xref: c.Xref, Session: c.Session, Attachment: c.Attachment, Epoch: c.Epoch, Intent: c.Intent,
		Registration: c.Registration, Route: c.Route, Facts: c.Facts, StaleFacts: c.StaleFacts, GapFacts: c.GapFacts,
		Twins: c.Twins, LateFacts: c.LateFacts, StuckCleared: c.StuckCleared, FoundCalls: c.FoundCalls, Unsynced: c.Unsynced,
		LostReports: c.LostReports, Illegal: c.Illegal, Renamed: c.Renamed, Ambiguous: c.Ambiguous, Refused: c.Refused,
		DataCut: c.DataCut, Lingered: c.Lingered, Audits: c.Audits, AuditCleared: c.AuditCleared, Heard: c.Heard,
		RepeatedFacts: c.RepeatedFacts, Action: c.Action, Plan: c.Plan, Provisioned: c.Provisioned, Accepted: c.Accepted,
		Alarm: c.Alarm, AlarmsUntold: c.AlarmsUntold, SignOn: c.SignOn, Island: c.Island, Repairs: c.Repairs, Keyed: c.Keyed,
	}
}

func copySession(s *fsmpb.Session) *fsmpb.Session {
	return &fsmpb.Session{
		Id: s.Id, Switch: s.Switch, Identity: s.Identity, Name: s.Name, Edition: s.Edition, Explicit: s.Explicit,
		LifeMs: s.LifeMs, DueMs: s.DueMs, SnapshotResume: s.SnapshotResume,
		Attachment: s.Attachment, Node: s.Node, Nonce: s.Nonce, LastOrdinal: s.LastOrdinal, Delivered: s.Delivered,
		Peer: s.Peer, Resumed: s.Resumed, AttachedMs: s.AttachedMs, OpenedMs: s.OpenedMs, AttachedAt: s.AttachedAt,
		Resuming: s.Resuming, Asked: s.Asked, Answered: s.Answered, Site: s.Site, Behind: s.Behind,
		Confirmed: s.Confirmed, Unprobed: s.Unprobed, NodeLost: s.NodeLost, Ambiguous: s.Ambiguous, FormerIdentity: s.FormerIdentity,
		NeedsConfirmation: s.NeedsConfirmation, RecentEvents: s.RecentEvents, FollowsNodeLoss: s.FollowsNodeLoss,
	}
}

func copyMonitor(m *fsmpb.Monitor) *fsmpb.Monitor {
	return &fsmpb.Monitor{
		Xref: m.Xref, Session: m.Session, Switch: m.Switch, Device: m.Device, Call: m.Call, Type: m.Type,
		Filter: m.Filter, RawFilter: m.RawFilter, Claimed: m.Claimed, Pending: m.Pending, Ordinal: m.Ordinal, Invoke: m.Invoke,
		ResumeFrom: m.ResumeFrom, Started: m.Started, Gap: m.Gap,
	}
}
