package freeswitchtest

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// cdrFields are the channel variables in each row of the CDR, which has one row for each channel.
var cdrFields = strings.Fields(`uuid channel_name direction originating_leg_uuid cc_member_session_uuid other_loopback_leg_uuid
presence_id sip_gateway_name sip_req_user sip_P-Asserted-Identity start_uepoch progress_uepoch answer_uepoch hangup_cause originate_disposition
cc_side cc_queue cc_queue_joined_epoch cc_queue_canceled_epoch cc_cause`)

func cdrTemplate() string { return `"${` + strings.Join(cdrFields, `}","${`) + `}"` }

type row map[string]string

func (r row) number(field string) int {
	n, _ := strconv.Atoi(r[field]) // 0 if the variable was not set
	return n
}

// party is the number of a channel's phone or external party; empty for a loopback channel.
func (r row) party() string {
	if strings.HasPrefix(r["channel_name"], "loopback/") {
		return ""
	}
	user, _, _ := strings.Cut(cmp.Or(r["sip_gateway_name"], r["sip_P-Asserted-Identity"], r["presence_id"]), "@")
	return strings.TrimPrefix(user, "<sip:")
}

// parent is the channel for which FreeSWITCH made this one; empty for a caller.
func (r row) parent() string {
	if strings.HasPrefix(r["channel_name"], "loopback/") && r["direction"] == "inbound" {
		return r["other_loopback_leg_uuid"]
	}
	if r["direction"] == "inbound" {
		return ""
	}
	return cmp.Or(r["cc_member_session_uuid"], r["originating_leg_uuid"])
}

// ReadLogs returns the callers in the CDR, in the terms of Asterisk's logs. All calls must have ended.
// A channel's variables describe only its last visit to a queue.
func (f *PBX) ReadLogs() ([]*asterisktest.Caller, error) {
	text, err := os.ReadFile(filepath.Join(f.dir, "cdr-csv", "Master.csv"))
	if err != nil {
		return nil, err
	}
	return parseCDR(string(text))
}

// dialStatus has Asterisk's words for the results of the application bridge.
var dialStatus = map[string]string{"USER_BUSY": "BUSY", "ORIGINATOR_CANCEL": "CANCEL"}

func parseCDR(text string) (callers []*asterisktest.Caller, err error) {
	in := csv.NewReader(strings.NewReader(text))
	in.FieldsPerRecord, in.LazyQuotes = len(cdrFields), true
	lines, err := in.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read the CDR: %w", err)
	}
	var rows []row
	byID, callerOf := map[string]row{}, map[string]*asterisktest.Caller{}
	for _, line := range lines {
		r := row{}
		for i, field := range cdrFields {
			if line[i] != "" {
				r[field] = line[i]
			}
		}
		rows, byID[r["uuid"]] = append(rows, r), r
	}
	slices.SortFunc(rows, func(a, b row) int { return a.number("start_uepoch") - b.number("start_uepoch") })
	for _, r := range rows {
		if r.parent() == "" {
			c := &asterisktest.Caller{ID: r["uuid"], Number: r.party(), Dialed: r["sip_req_user"], Ended: true, LastApp: "Dial", DialStatus: dialStatus[r["originate_disposition"]]}
			callers, callerOf[c.ID] = append(callers, c), c
		}
	}
	for _, r := range rows {
		root := r
		for root != nil && root.parent() != "" {
			root = byID[root.parent()]
		}
		c := callerOf[root["uuid"]]
		if c == nil {
			return nil, fmt.Errorf("the CDR has no caller for %v", r)
		}
		c.Lines = append(c.Lines, fmt.Sprint("CDR ", r))
		if r.parent() != "" && r.number("answer_uepoch") > 0 && c.AnsweredBy == "" {
			c.AnsweredBy = r.party()
		}
		if r.parent() != "" && r.number("progress_uepoch") > 0 && c.Dialed == "" { // by originate
			c.Dialed = r.party()
		}
		c.Consults = c.Consults || strings.HasPrefix(r["channel_name"], "loopback/")
		if r["cc_side"] == "member" {
			c.Visits = append(c.Visits, r.visit(rows))
		}
	}
	return callers, nil
}

// visit takes the time of the answer from the agent's channel: cc_queue_answered_epoch can be a second later.
func (r row) visit(all []row) asterisktest.Visit {
	queue, _, _ := strings.Cut(r["cc_queue"], "@")
	joined := r.number("cc_queue_joined_epoch")
	for _, agent := range all {
		if answered := agent.number("answer_uepoch") / 1e6; answered > 0 && agent["cc_member_session_uuid"] == r["uuid"] && r["cc_cause"] == "answered" {
			return asterisktest.Visit{Order: joined, Queue: queue, Result: "CONNECT", Member: agent.party(), WaitSeconds: answered - joined}
		}
	}
	return asterisktest.Visit{Order: joined, Queue: queue, Result: "ABANDON", WaitSeconds: r.number("cc_queue_canceled_epoch") - joined}
}
