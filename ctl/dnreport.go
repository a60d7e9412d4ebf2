package ctl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

// importView is the result of dn import, dn add, dn set and dn sync.
type importView struct {
	DryRun    bool           `json:"dry_run"`
	File      string         `json:"file"`
	Rows      int            `json:"rows"`
	Created   uint32         `json:"created"`
	Changed   uint32         `json:"changed"`
	Unchanged uint32         `json:"unchanged"`
	Refused   uint32         `json:"refused"`
	Error     string         `json:"error"`
	Warnings  []string       `json:"warnings"`
	Results   []importResult `json:"results"` // all but the unchanged

	sent bool // a request that stores rows was sent
	done int  // rows stored
}

func newImportView(c *cmd, file string, rows int) *importView {
	return &importView{DryRun: c.Bool("dry-run"), File: file, Rows: rows, Warnings: []string{}, Results: []importResult{}}
}

type importResult struct {
	Line    int          `json:"line"`
	Switch  string       `json:"switch"`
	ID      string       `json:"id"`
	Result  string       `json:"result"`
	Error   string       `json:"error"`
	Changes []changeView `json:"changes"`
}

type changeView struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}

func (v *importView) add(batch []dnfile.Row, r *apipb.PutDevicesResponse, had map[string]*apipb.DeviceInfo) {
	v.Created += r.Created
	v.Changed += r.Changed
	v.Unchanged += r.Unchanged
	v.Refused += r.Refused
	if r.Refused == 0 {
		v.done += len(batch)
	}
	for i, result := range r.Results {
		if result.Result == "unchanged" {
			continue
		}
		row := batch[i]
		for _, w := range result.Warnings {
			v.Warnings = append(v.Warnings, fmt.Sprintf("%s:%d: warning: %s", v.File, row.Line, w))
		}
		out := importResult{row.Line, row.Device.Switch, row.Device.Id, result.Result, result.Error, []changeView{}}
		if old := had[row.Device.Id]; old != nil && result.Result == "changed" {
			out.Changes = changes(old, row.Device)
		}
		v.Results = append(v.Results, out)
	}
}

// changes compares the columns of two devices. An empty cell equals the column's default.
func changes(old, new *apipb.DeviceInfo) []changeView {
	diff := []changeView{}
	for _, c := range dnfile.Columns() {
		usual := dnfile.DefaultCell(c)
		if from, to := dnfile.Cell(old, c), dnfile.Cell(new, c); or(from, usual) != or(to, usual) {
			diff = append(diff, changeView{c, from, to})
		}
	}
	return diff
}

func (v *importView) refusals() []importResult {
	return slices.DeleteFunc(slices.Clone(v.Results), func(r importResult) bool { return r.Result != "refused" })
}

// text lists the refused rows if there are any, and otherwise every change of a dry run.
func (v *importView) text(s *screen) {
	shown := v.refusals()
	left := max(len(shown)-shownErrors, 0)
	if shown = shown[:len(shown)-left]; len(shown) == 0 && v.DryRun {
		shown = v.Results
	}
	if len(shown) > 0 {
		s.table("LINE DN SWITCH RESULT CHANGES ERROR", each(shown, func(r importResult) []string {
			diff := each(r.Changes, func(c changeView) string { return fmt.Sprintf("%s %q -> %q", c.Field, c.From, c.To) })
			return []string{fmt.Sprintf("%s:%d", v.File, r.Line), r.ID, r.Switch, r.Result, strings.Join(diff, ", "), r.Error}
		}))
	}
	if left > 0 {
		s.linef("and %d more; --json lists all", left)
	}
	if v.Refused == 0 {
		v.cleared(s)
	}
	s.linef("%s: %d created, %d changed, %d unchanged, %d refused", english.Plural(v.Rows, "row"), v.Created, v.Changed, v.Unchanged, v.Refused)
	if v.DryRun {
		s.linef("(dry run: nothing was changed)")
	}
}

// cleared names the settings that empty or missing cells remove.
func (v *importView) cleared(s *screen) {
	verb, ids := "cleared", make(map[string][]string)
	if v.DryRun {
		verb = "would clear"
	}
	for _, r := range v.Results {
		for _, c := range r.Changes {
			if c.To == "" {
				ids[c.Field] = append(ids[c.Field], r.ID)
			}
		}
	}
	for _, c := range dnfile.Columns() {
		if len(ids[c]) > 0 {
			s.linef("%s %s of %s: %s", verb, c, english.Plural(len(ids[c]), "DN"), english.SomeOf(ids[c], 10))
		}
	}
}
