package links

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch with separate servers has one epoch. Within it, each server joins, is lost, lingers and has
// gaps by itself. When the last one is lost the epoch ends, as on any other switch.

// ServerOfFact returns a fact's server, if its switch has separate servers.
func (t *Links) ServerOfFact(sw string, f *fsmpb.Fact) string {
	if !state.ValidName(f.Server) || !t.Switches.At(sw).GetHasServers() {
		return ""
	}
	return f.Server
}

// editServer changes a server, and adds it if it is new.
func (t *Links) editServer(sw, link string, change func(*fsmpb.Server)) {
	t.switchTable.Edit(t.Switches.At(sw), func(s *fsmpb.Switch) {
		i, found := slices.BinarySearchFunc(s.Servers, link, func(x *fsmpb.Server, link string) int { return cmp.Compare(x.Link, link) })
		if !found {
			s.Servers = slices.Insert(s.Servers, i, &fsmpb.Server{Link: link, SinceMs: t.TimeMS})
		}
		change(s.Servers[i])
	})
}

func (t *Links) setReachable(sw, link string, reachable bool) {
	t.editServer(sw, link, func(s *fsmpb.Server) {
		if s.Reachable && !reachable {
			s.LostMs = t.Now().WallMS - t.Now().SteppedMS
		}
		if s.Reachable != reachable {
			s.Reachable, s.SinceMs = reachable, t.TimeMS
		}
	})
}

// ServerReport applies a change of the connection to the fact's server.
func (t *Links) ServerReport(src *callmodel.Source, r *fsmpb.ServerReport) {
	sw, link := src.Switch, src.Server
	if link == "" {
		t.Counters.Illegal++
		return
	}
	switch r.GetKind() {
	case fsmpb.ServerReport_MISSED_REQUEST:
		t.editServer(sw, link, func(s *fsmpb.Server) { s.Behind = true })
		return
	case fsmpb.ServerReport_RESYNCED:
		if state.ServerNamed(t.Switches.At(sw), link).GetGap() {
			src.EmitGap("the events of server "+link+" had a gap", "")
		}
		t.editServer(sw, link, func(s *fsmpb.Server) { s.Gap, s.Behind, s.LostMs = false, false, 0 })
	case fsmpb.ServerReport_JOINED:
		t.joinServer(sw, link, r)
		if state.ServerNamed(t.Switches.At(sw), link).Gap {
			src.ListGap("")
		}
	case fsmpb.ServerReport_LOST:
		t.setReachable(sw, link, false)
	case fsmpb.ServerReport_DUPLICATE:
		t.setReachable(sw, link, false)
		t.editServer(sw, link, func(s *fsmpb.Server) { s.SameAs = r.SameAs })
	case fsmpb.ServerReport_REMOVED:
		t.removeServer(src)
	}
	t.devices.CombineAllViews(sw)
	t.ServerLingerExpired(sw)
}

func (t *Links) joinServer(sw, link string, r *fsmpb.ServerReport) {
	was := state.ServerNamed(t.Switches.At(sw), link)
	if r.Gap && !was.GetReachable() { // they must not count again before its resync
		t.devices.DropViews(sw, link)
	}
	t.setReachable(sw, link, true)
	t.editServer(sw, link, func(s *fsmpb.Server) {
		s.Session++
		s.Gap = s.Gap || r.Gap && was != nil
		s.SameAs = ""
	})
	if r.SameAs != link && state.ServerNamed(t.Switches.At(sw), r.SameAs) != nil {
		t.calls.MoveCalls(sw, r.SameAs, link)
		t.setReachable(sw, r.SameAs, false)
		t.editServer(sw, r.SameAs, func(s *fsmpb.Server) { s.SameAs = link })
	}
}

func (t *Links) removeServer(src *callmodel.Source) {
	sw, link := src.Switch, src.Server
	for _, c := range t.calls.OfServer(sw, link) {
		t.calls.EndWithServer(c)
	}
	t.devices.DropViews(sw, link)
	for _, n := range slices.Collect(state.Values(state.RowsUnder(&t.Notes, state.NoteKey(sw, "")))) {
		if strings.HasPrefix(n.Key, link+state.ServerSeparator) {
			t.noteTable.Delete(state.NoteKey(sw, n.Key))
		}
	}
	if t.Level >= state.LevelGapList && isLost(state.ServerNamed(t.Switches.At(sw), link)) {
		src.EmitGap("server "+link+" was lost and then removed", "")
	}
	t.switchTable.Edit(t.Switches.At(sw), func(s *fsmpb.Switch) {
		s.Servers = slices.DeleteFunc(s.Servers, func(x *fsmpb.Server) bool { return x.Link == link })
	})
}

// isLost reports whether a server, which may be nil, has been reachable, and no link reaches it now.
func isLost(s *fsmpb.Server) bool { return s.GetLostMs() != 0 && !s.Reachable && s.SameAs == "" }

// ServerCompared follows a device snapshot.
func (t *Links) ServerCompared(src *callmodel.Source) {
	if s := state.ServerNamed(t.Switches.At(src.Switch), src.Server); s.GetCompared() != s.GetSession() {
		t.editServer(src.Switch, src.Server, func(s *fsmpb.Server) { s.Compared = s.Session })
	}
}

// ServerLingerExpired clears a batch of the calls of each server that has been lost for the linger time, and
// sets the next deadline. While the whole switch is down, its own linger applies instead.
func (t *Links) ServerLingerExpired(sw string) {
	t.ClearDeadline(fsmpb.DeadlineKind_SERVER_LINGER, sw)
	s := t.Switches.At(sw)
	if !t.LinkUp(sw) || Linger(s) == LingerForever {
		return
	}
	var next []int64
	for _, server := range s.Servers {
		if server.Reachable {
			continue
		}
		due := max(server.SinceMs+Linger(s), t.TimeMS)
		if due == t.TimeMS {
			t.clearServer(sw, server.Link)
		}
		if len(t.calls.OfServer(sw, server.Link)) > 0 {
			next = append(next, due)
		}
	}
	if len(next) > 0 {
		t.SetDeadline(fsmpb.DeadlineKind_SERVER_LINGER, sw, slices.Min(next))
	}
}

// clearServer ends a batch of a server's calls. Even a connection that has all events needs a resync then.
func (t *Links) clearServer(sw, link string) {
	calls := t.calls.OfServer(sw, link)
	for _, c := range calls[:min(len(calls), state.BatchLimit)] {
		t.calls.EndWithServer(c)
	}
	if len(calls) > 0 {
		t.editServer(sw, link, func(s *fsmpb.Server) { s.Gap = true })
	}
}

// convertServers precedes a claim, and follows a change of the setting separate_servers. The calls of
// the link that is read both before and afterwards keep their IDs. The resync clears the others.
func (t *Links) convertServers(s *fsmpb.Switch, c *fsmpb.ClaimLink) {
	if t.Level < state.LevelServers || s.HasServers == c.Servers {
		return
	}
	t.DropNotes(s.Name, MaxNotes)
	t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.HasServers = c.Servers })
	switch {
	case !c.Servers:
		t.calls.MoveCalls(s.Name, c.Link, "")
		t.devices.ForgetServers(s.Name)
		t.switchTable.Edit(t.Switches.At(s.Name), func(s *fsmpb.Switch) { s.Servers = nil })
	case s.Link != "":
		t.calls.MoveCalls(s.Name, "", s.Link)
		t.devices.StartViews(s.Name, s.Link)
		t.setReachable(s.Name, s.Link, true)
	}
}
