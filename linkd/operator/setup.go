package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Apply implements the call of this name.
func (s *Service) Apply(ctx context.Context, req *connect.Request[apipb.ApplyRequest]) (*connect.Response[apipb.ApplyResponse], error) {
	if err := s.catchUpToCompare(ctx, req.Msg.DryRun); err != nil {
		return nil, err
	}
	q := req.Msg
	v := s.o.Replica.View()
	if made := q.MadeFor; made != 0 && made != seen(v) { // this node may be behind the one that was asked first
		soon, cancel := context.WithTimeout(ctx, ask)
		defer cancel()
		if late, err := s.o.Replica.WaitFor(soon, func(v *fsm.State) bool { return seen(v) >= made }); err == nil {
			v = late
		}
		if made != seen(v) {
			return nil, api.Refused("nothing was changed: the configuration changed after the differences were computed: review them and try again")
		}
	}
	r := &apipb.ApplyResponse{Applied: s.applied(v), MadeFor: seen(v)}
	change, err := s.review(ctx, v, q, r)
	if err != nil {
		return nil, err
	}
	if q.DryRun || len(r.Changes) == 0 {
		return connect.NewResponse(r), nil
	}
	switch err := s.setup.Apply(ctx, change); {
	case errors.Is(err, provision.ErrGoesOn):
		r.GoesOn = true
	case err != nil:
		return nil, connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return connect.NewResponse(r), nil
}

// review parses a file and adds its errors, warnings and changes to r. It returns nil if the file
// has errors. Its only error is that ctx has ended.
func (s *Service) review(ctx context.Context, v *fsm.State, q *apipb.ApplyRequest, r *apipb.ApplyResponse) (*provision.Change, error) {
	select {
	case s.fileTurn <- struct{}{}:
		defer func() { <-s.fileTurn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	file, warnings, err := config.ReadShared(ctx, q.Name, []byte(q.Text))
	if wrong, ok := errors.AsType[config.Errors](err); ok {
		for _, e := range wrong {
			r.Errors = append(r.Errors, e.Error())
		}
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, w := range warnings {
		w.Text = "warning: " + w.Text
		r.Warnings = append(r.Warnings, w.Error())
	}
	if s.o.NotApplied != nil {
		for _, text := range s.o.NotApplied(file) {
			r.Warnings = append(r.Warnings, q.Name+": warning: "+text)
		}
	}
	change := provision.NewChange(v, file)
	now, to := change.Now, change.To
	for _, text := range append(to.GroupWarnings(), to.SwitchWarnings()...) {
		r.Warnings = append(r.Warnings, q.Name+": warning: "+text)
	}
	for _, text := range slices.Concat(deletedRecords(v, now, to), deletedArchives(now, to), resetClients(v, to), endedTrials(v, to), addedBesideTrial(v, to)) {
		r.Warnings = append(r.Warnings, q.Name+": warning: "+text)
	}
	changes, err := now.ChangesContext(ctx, to)
	if err != nil || len(changes) == 0 {
		return change, err
	}
	if v.Level() < fsm.LevelQueueWrapUp && slices.ContainsFunc(to.Switches, hasQueueWrapUp) {
		r.Errors = []string{config.Error{File: q.Name, Line: 1, Column: 1, Text: errWrapUpTooNew.Error()}.Error()}
		return nil, nil
	}
	if err := change.CheckGrowth(); err != nil {
		r.Errors = []string{config.Error{File: q.Name, Line: 1, Column: 1, Text: err.Error()}.Error()}
		return nil, nil
	}
	for _, c := range changes {
		r.Changes = append(r.Changes, &apipb.SetupChange{Action: c.Action, What: c.What, How: cmp.Or(c.How, loses(v, c))})
	}
	return change, nil
}

func hasQueueWrapUp(sw config.Switch) bool {
	return slices.ContainsFunc(sw.DNs, func(d config.DN) bool { return d.WrapUp != 0 })
}

// deletedRecords warns of the changes that delete call records. linkctl restore refuses a backup by the
// first word of these warnings and the word "deletes".
func deletedRecords(v *fsm.State, now, to *config.Shared) (warnings []string) {
	was, is := now.Timers.CallRetention, to.Timers.CallRetention
	shorter := is != 0 && (was == 0 || is < was)
	for _, sw := range now.Switches {
		j, _ := v.Journal(sw.Name)
		switch {
		case j.GetEnded().GetBytes() == 0:
		case !slices.ContainsFunc(to.Switches, func(s config.Switch) bool { return s.Name == sw.Name }):
			warnings = append(warnings, fmt.Sprintf("removing or renaming switch %q deletes its call records and undelivered webhook events", sw.Name))
		case shorter && status.OldestAgeMS(v, j) >= is.Milliseconds():
			warnings = append(warnings, fmt.Sprintf("call_retention deletes the call records of switch %q that are older than %v", sw.Name, is))
		case to.Limits.CallRecords < now.Limits.CallRecords && status.Fill(j.Ended.Last-j.Ended.Floor, j.Ended.Bytes, uint32(to.Limits.CallRecords)) > 1:
			warnings = append(warnings, fmt.Sprintf("call_records deletes all but the newest %d call records of switch %q", to.Limits.CallRecords, sw.Name))
		case shorter:
			warnings = append(warnings, fmt.Sprintf("call_retention will delete the call records of switch %q once they are older than %v", sw.Name, is))
		}
	}
	return warnings
}

// deletedArchives warns, in the form of deletedRecords, of the clients that lose the right archive.
func deletedArchives(now, to *config.Shared) (warnings []string) {
	kept := archiveClients(to)
	for _, name := range archiveClients(now) {
		if !slices.Contains(kept, name) {
			warnings = append(warnings, fmt.Sprintf("removing client %q or its right archive deletes the backlog of its archive", name))
		}
	}
	return warnings
}

func archiveClients(s *config.Shared) (names []string) {
	for _, c := range s.Clients {
		if slices.Contains(c.Setup().May, string(auth.MayArchive)) {
			names = append(names, c.Name)
		}
	}
	return names
}

// loses says what the removal of a client or a switch would cut off.
func loses(v *fsm.State, c config.Change) string {
	if c.Action != "remove" || strings.Contains(c.What, `" `) { // a link or a DN of a switch
		return ""
	}
	if sw, ok := strings.CutPrefix(c.What, "switch "); ok {
		calls, sessions := 0, 0
		for k := range v.Calls() {
			if fmt.Sprintf("%q", k.Switch) == sw {
				calls++
			}
		}
		for s := range v.Sessions() {
			if fmt.Sprintf("%q", s.Switch) == sw && s.Attachment != 0 {
				sessions++
			}
		}
		if calls+sessions > 0 {
			return fmt.Sprintf("it has %d active calls and %d clients, which lose service", calls, sessions)
		}
	}
	for s := range v.Sessions() {
		if c.What == fmt.Sprintf("client %q", s.Name) && s.Attachment != 0 {
			n := 0
			for m := range v.Monitors() {
				if m.Session == s.Id {
					n++
				}
			}
			return fmt.Sprintf("it is connected, with %d monitors", n)
		}
	}
	return ""
}

// seen tells a configuration from those before it; it is never 0.
func seen(v *fsm.State) uint64 { return v.Counters().Provisioned + 1 }

// Export implements the call of this name.
func (s *Service) Export(ctx context.Context, req *connect.Request[apipb.ExportRequest]) (*connect.Response[apipb.ExportResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Export, func(v *fsm.State, q *apipb.ExportRequest) (*apipb.ExportResponse, error) {
		of := provision.Of
		if q.WithoutDns {
			of = provision.WithoutDNs
		}
		return &apipb.ExportResponse{Applied: s.applied(v), Text: string(of(v).Write())}, nil
	})
}
