package asterisktest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	celFile = "cel-custom/Master.csv"
	cdrFile = "cdr-custom/Master.csv"
)

// logConfiguration returns the files that turn CEL and CDR on. queue_log is on by default.
func logConfiguration() map[string]string {
	mapping := func(fields ...string) string {
		return "[mappings]\nMaster.csv => ${CSV_QUOTE(${" + strings.Join(fields, "})},${CSV_QUOTE(${") + "})}\n"
	}
	return map[string]string{
		"cel.conf":        "[general]\nenable=yes\nevents=CHAN_START,CHAN_END,HANGUP,PICKUP,BLINDTRANSFER,ATTENDEDTRANSFER,PARK_START,PARK_END\n",
		"cel_custom.conf": mapping("eventtype", "CHANNEL(uniqueid)", "CHANNEL(linkedid)", "CHANNEL(channame)", "CALLERID(num)", "CHANNEL(exten)", "eventextra", "eventtime"),
		"cdr.conf":        "[general]\nenable=yes\nunanswered=yes\ncongestion=yes\n",
		"cdr_custom.conf": mapping("CDR(uniqueid)", "CDR(sequence)", "CDR(dstchannel)", "CDR(disposition)", "CDR(lastapp)", "CDR(channel)", "CDR(billsec)"),
		celFile:           "", cdrFile: "",
	}
}

// Caller is a phone's or a trunk's channel that began a call, as Asterisk's own logs have it.
type Caller struct {
	ID             string // Uniqueid
	Number, Dialed string
	Ended          bool
	DialStatus     string  // of its last Dial or Queue, from CEL
	AnsweredBy     string  // the number of the first party that answered, from the CDR
	LastApp        string  // from the CDR
	Visits         []Visit // from queue_log, also of the channels that Asterisk made for it
	Lines          []string
	// Consults says that a party of the call has made a second call on its own channel.
	Consults bool
}

// Visit is one stay in a queue.
type Visit struct {
	Order       int // of its entry among all visits
	Queue       string
	Result      string // CONNECT, ABANDON, EXITWITHTIMEOUT, EXITWITHKEY or EXITEMPTY; empty: it waits
	Member      string
	WaitSeconds int
}

// ReadLogs returns the callers in the CEL, CDR and queue_log that Asterisk has written so far.
func (a *PBX) ReadLogs() ([]*Caller, error) {
	var texts [3]string
	for i, name := range []string{celFile, cdrFile, "queue_log"} {
		b, err := os.ReadFile(filepath.Join(a.dir, name))
		if err != nil {
			return nil, err
		}
		texts[i] = string(b)
	}
	return parseLogs(texts[0], texts[1], texts[2])
}

// logs finds the caller of each line.
type logs struct {
	callers []*Caller
	owner   map[string]*Caller // of each channel, by Uniqueid
	picked  []string           // channels whose calls were picked up, which the CDR shows as answered
	// consulted has the consultations into which a caller was transferred. A visit that one of them began
	// ends under the caller's ID.
	consulted map[*Caller][]*Caller
}

func parseLogs(cel, cdr, queueLog string) ([]*Caller, error) {
	l := &logs{owner: make(map[string]*Caller), consulted: make(map[*Caller][]*Caller)}
	events, err := csv.NewReader(strings.NewReader(cel)).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read the CEL: %w", err)
	}
	rows, err := csv.NewReader(strings.NewReader(cdr)).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read the CDR: %w", err)
	}
	l.addCEL(events)
	l.addCDR(rows)
	return l.callers, l.addQueueLog(queueLog)
}

func (l *logs) addCEL(events [][]string) {
	for _, e := range events {
		kind, id, linked, channel, number, exten, extra := e[0], e[1], e[2], e[3], e[4], e[5], e[6]
		if kind == "CHAN_START" {
			if l.owner[id] = l.owner[linked]; id == linked && strings.HasPrefix(channel, "PJSIP/") {
				l.owner[id] = &Caller{ID: id, Dialed: exten}
				l.callers = append(l.callers, l.owner[id])
			}
		}
		if kind == "PICKUP" {
			l.picked = append(l.picked, channel)
		}
		c := l.owner[id]
		if c == nil {
			continue
		}
		c.Lines = append(c.Lines, "CEL "+strings.Join(e, " "))
		var detail struct {
			DialStatus   string
			Consultation string `json:"channel2_uniqueid"`
		}
		_ = json.Unmarshal([]byte(extra), &detail) // most events have none
		if other := l.owner[detail.Consultation]; kind == "ATTENDEDTRANSFER" && other != nil {
			l.consulted[c] = append(l.consulted[c], other)
		}
		if id != c.ID {
			continue
		}
		if kind == "HANGUP" {
			c.DialStatus = detail.DialStatus
		}
		if c.Ended = c.Ended || kind == "CHAN_END"; c.Number == "" {
			c.Number = number
		}
	}
}

// partyOfChannel finds the number in the name of a phone's, a trunk's or a Local channel.
var partyOfChannel = regexp.MustCompile(`^(?:PJSIP/(?:trunk)?|Local/)(\d+)`)

func (l *logs) addCDR(rows [][]string) {
	slices.SortFunc(rows, func(a, b []string) int { return integer(a[1]) - integer(b[1]) })
	for _, r := range rows {
		id, destination, disposition, app := r[0], r[2], r[3], r[4]
		c := l.owner[id]
		if c == nil {
			continue
		}
		if c.Lines = append(c.Lines, "CDR "+strings.Join(r, " ")); id != c.ID {
			continue
		}
		c.LastApp = app
		answered := disposition == "ANSWERED" && !slices.Contains(l.picked, destination)
		if party := partyOfChannel.FindStringSubmatch(destination); party != nil && answered && c.AnsweredBy == "" {
			c.AnsweredBy = party[1]
		}
	}
}

// waitField is the index of the wait in each queue_log event that ends a visit.
var waitField = map[string]int{"CONNECT": 5, "ABANDON": 7, "EXITWITHTIMEOUT": 7, "EXITEMPTY": 7, "EXITWITHKEY": 8}

func (l *logs) addQueueLog(text string) error {
	for order, line := range strings.Split(text, "\n") {
		f := strings.Split(line, "|")
		if len(f) < 5 || f[1] == "NONE" {
			continue
		}
		c, queue, member, event := l.owner[f[1]], f[2], f[3], f[4]
		if c == nil {
			return fmt.Errorf("the CEL has no caller for this line of queue_log: %s", line)
		}
		c.Lines = append(c.Lines, "queue_log "+line)
		switch open, wait := l.openVisit(c, queue), waitField[event]; {
		case event == "ENTERQUEUE":
			c.Visits = append(c.Visits, Visit{Order: order, Queue: queue})
		case wait == 0:
		case open == nil || len(f) <= wait:
			return fmt.Errorf("this line of queue_log ends no visit: %s", line)
		default:
			open.Result, open.WaitSeconds = event, integer(f[wait])
			if event == "CONNECT" {
				open.Member = member
			}
		}
	}
	return nil
}

// openVisit returns the visit in which a caller waits in a queue, or nil.
func (l *logs) openVisit(c *Caller, queue string) *Visit {
	for _, c := range append([]*Caller{c}, l.consulted[c]...) {
		if i := slices.IndexFunc(c.Visits, func(v Visit) bool { return v.Queue == queue && v.Result == "" }); i >= 0 {
			return &c.Visits[i]
		}
	}
	return nil
}

func integer(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}
