package host

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Fault is one fault on demand. Fields that a kind doesn't name are ignored. Next hits that many, Percent a share of all; both
// 0 end it. The kinds, and what they know:
//
//	crash        drop all associations; {"seconds": 2} refuses connections so long; {"restart": true} loses all calls
//	restart      lose all calls, agent logons and CSTA monitors, but keep the associations; the status is enabled for
//	             {"seconds": 2}, then normal
//	drop         drop the associations of {"link": 1} or one {"association": 7}; {"orderly": true} writes what is queued
//	refuse       refuse new connections on {"link": 1} for {"seconds": 5}
//	hang         accept and read, but answer and send nothing for {"seconds": 5}; what was due in that time is lost
//	detach       let the server of {"link": 1} lose its switch for {"seconds": 5}: it stays connected and accepts logins, but ends
//	             its monitors, sends no events and refuses all work. CSTA's {"error": "operation/generic"} can be "none": no response
//	late         let the path of {"link": 1} lose packets for {"seconds": 5}: what is sent then arrives later, also from a
//	             client that died meanwhile, unless its connection ended with a reset
//	blackhole    neither read nor write on the associations of {"link": 1} any more, but keep them open
//	lose         lose the {"next": 5} event copies on {"link": 1}, or {"percent": 2}; both 0 ends it
//	forget       let {"calls": ["770001"]} or any {"count": 5} calls vanish without an event
//	slow         carry out {"services": ["MakeCall"]} {"delay_ms": 500} later; {"answer_only": true} delays the answer only
//	mute         never answer {"services": ["MakeCall"]}; {"execute": true} carries them out; {"count": 1} only the next
//	             slow, mute and deny are about one {"device": "1000"}, or all: devices that answer MonitorStart late, or never
//	deny         refuse {"services": ["MakeCall"]} with an {"error": "operation/generic"}; {"count": 1} only the next
//	status       send {"status": "overloadReached"} to every association
//	rename       name calls on the second link otherwise: {"rename": "distinct"}, "swapped" or "off"
//	deafen       forget the monitors of an association without a word: {"link": 1, "association": 7}
//	stopmonitor  end monitors from the switch's side: {"device": "1000"}, {"association": 7} or all
//	stoprouter   end route registrations from the switch's side: {"device": "6000"}, {"association": 7} or all
//	stopregister end registrations for the status from the switch's side: {"association": 7} or all
//	stopsession  end explicit associations from the switch's side: {"association": 7} or all
//	grant        grant later timer resets of an explicit {"association": 7}, or of all, at most {"seconds": 15}; 0 ends it
//	clear        end all standing faults
//
// Only of a FreeSWITCH:
//
//	recover      crash for {"seconds": 2}; half a second later the bridged calls return with their IDs, and all others are lost
//
// Only of a switch that speaks Xsi, whose XSPs are its links:
//
//	failover     stop application server {"server": 1}; the calls of its users are lost but for {"percent": 30}, of which
//	             {"uncontrolled": 50} percent can be seen and not controlled. Subscribers learn of it within 1.5 s, unless a
//	             new call comes first: {"notice": "resync"}, by "unsolicited" snapshots, or "none"
//	resync       tell {"device": "1000"} or all what they have, with a {"notice": "resync"} or "unsolicited"; a setting
//	             whose last event was lost is repeated
//	silence      write nothing more on the open channels of {"link": 1}, but answer their heartbeats
//	answer       answer requests with {"status_code": 503, "retry_after": 5}: on {"link": 1}, {"services": ["heartbeat"]},
//	             {"percent": 50} or {"count": 10} of them, for {"seconds": 60}; status_code 0 ends all of these
//	token        accept only this Bearer {"token": "new"} from now on
//	password     accept only the password {"token": "new"} from now on
//	subscriptionlimit  allow {"count": 100} subscriptions from now on
//	ratelimit    allow {"count": 50} requests a second from now on
//	notagent     refuse a subscription of {"device": "1000"} to Call Center Agent alone from now on
//	terminate    end the channels of {"link": 1} with a {"reason": "Expired"}
//	forgetset    let all channel sets vanish, with their subscriptions, without a word; with {"alive": true} the heartbeats
//	             of their channels are answered as before
//	forgetsubscription  let the subscriptions to {"device": "1000"} vanish, or any {"count": 5}, or all; "services" limits it to packages
//	losenumbers  lose the {"next": 5} events with their sequence numbers, or {"percent": 2}
//	double       deliver the {"next": 5} events twice, or {"percent": 2}
//	differ       give the {"next": 5} copies of call events, or {"percent": 2}, another start time than other subscriptions receive
//	loseacks     take the {"next": 5} responses for not received, or {"percent": 2}; the events come again
//	farfirst     tell the far ends of the {"next": 5} transfers first, or of {"percent": 50}
//	renumber     give the calls of the {"next": 5} transfers with consultation new tracking IDs, or {"percent": 50}
//	nohold       let the {"next": 5} requests that begin or take up a call leave the active one active, or {"percent": 100}
//	cut          cut event streams into chunks {"cut": "anywhere"} or "whole"
type Fault struct {
	Kind        string  `json:"kind"`
	Link        int     `json:"link"`        // or XSP, from 1; 0 = all
	Association int     `json:"association"` // 0 = all
	Seconds     float64 `json:"seconds"`     // how long it lasts
	Restart     bool    `json:"restart"`
	Orderly     bool    `json:"orderly"`
	Next        int     `json:"next"`
	Percent     float64 `json:"percent"`

	Calls      []string `json:"calls"`
	Count      int      `json:"count"`    // of calls or requests; 0 = none more, or no limit
	Services   []string `json:"services"` // none = all
	Device     string   `json:"device"`   // "" = any, or all
	DelayMS    int      `json:"delay_ms"` // 0 ends slow
	AnswerOnly bool     `json:"answer_only"`
	Execute    bool     `json:"execute"`
	Error      string   `json:"error"` // category/value; session services have negative answers of their own
	Status     string   `json:"status"`
	Rename     Rename   `json:"rename"` // also of live calls

	HTTPStatus   int     `json:"status_code"` // 300 to 599; 0 ends answer
	RetryAfter   int     `json:"retry_after"` // seconds
	Reason       string  `json:"reason"`
	Server       int     `json:"server"`       // from 1
	Uncontrolled float64 `json:"uncontrolled"` // percent of the calls that are kept
	Notice       Notice  `json:"notice"`
	Alive        bool    `json:"alive"`
	Token        string  `json:"token"`
	Cut          Cut     `json:"cut"`
}

// Notice says how a user's subscribers learn that a BroadWorks lost calls.
type Notice string

const (
	// NoticeResync sends …SubscriptionResyncEvents (releases from R19.sp1 on). The default.
	NoticeResync Notice = "resync"
	// NoticeUnsolicited sends an unsolicited CallSubscriptionEvent; queues and route points are told nothing (R17, R18).
	NoticeUnsolicited Notice = "unsolicited"
	// NoticeNone sends nothing.
	NoticeNone Notice = "none"
)

// Cut says how a stream is cut into chunks.
type Cut string

const (
	// CutWhole makes each event a chunk.
	CutWhole Cut = "whole"
	// CutAnywhere makes chunks of random sizes: events span several, and several share one.
	CutAnywhere Cut = "anywhere"
)

// Valid reports whether it is one of them.
func (c Cut) Valid() bool { return c == CutWhole || c == CutAnywhere }

// Duration is how long the fault lasts.
func (f Fault) Duration() time.Duration { return time.Duration(f.Seconds * float64(time.Second)) }

// About reports whether the fault is about a link, from 1.
func (f Fault) About(link int) bool { return f.Link == 0 || f.Link == link }

// Break causes a fault. The error says what is wrong with f; then nothing happened.
func (s *Switch) Break(f Fault) error {
	var err error
	s.Locked(func() { err = s.cause(f) })
	if err == nil {
		s.Logger.Info("fault", "kind", f.Kind, "link", f.Link, "seconds", f.Seconds)
	}
	return err
}

func (s *Switch) cause(f Fault) error {
	if f.Link < 0 || f.Link > s.links {
		return fmt.Errorf("inject fault %q: link %d does not exist, want 1 to %d, or 0 for all", f.Kind, f.Link, s.links)
	}
	if f.Seconds <= 0 && slices.Contains([]string{"hang", "refuse", "late", "detach"}, f.Kind) {
		return fmt.Errorf("inject fault %q: seconds is %g, want more than 0", f.Kind, f.Seconds)
	}
	if f.Kind == "forget" {
		return s.forget(f)
	}
	known := false
	for _, face := range s.faces {
		knows, err := face.Cause(f)
		if err != nil {
			return err
		}
		known = known || knows
	}
	if !known {
		return fmt.Errorf("inject a fault: unknown fault %q; see --help for the list", f.Kind)
	}
	if f.Kind == "crash" && f.Restart {
		return s.forget(Fault{Count: len(s.Model.Calls.All())})
	}
	return nil
}

// forget lets calls vanish: those that are named, and some others.
func (s *Switch) forget(f Fault) error {
	var gone []*model.Call
	for _, name := range f.Calls {
		c := s.Model.Calls.Live(model.ParseCallID(name))
		if c == nil {
			return fmt.Errorf("forget calls: no active call %q", name)
		}
		if !slices.Contains(gone, c) {
			gone = append(gone, c)
		}
	}
	for _, c := range s.Model.Calls.All() {
		if f.Count > 0 && !slices.Contains(gone, c) {
			gone = append(gone, c)
			f.Count--
		}
	}
	for _, c := range gone {
		s.Model.Calls.Forget(c)
	}
	return nil
}

// A Loss hits the next few of something, or a share.
type Loss struct {
	next    int
	percent float64
}

// Loss is what the fault says of how many are hit.
func (f Fault) Loss() (Loss, error) {
	if f.Percent < 0 || f.Percent > 100 || f.Next < 0 {
		return Loss{}, fmt.Errorf("inject fault %q: percent is %g and next %d, want 0 to 100 and 0 or more", f.Kind, f.Percent, f.Next)
	}
	return Loss{f.Next, f.Percent}, nil
}

// Hits decides whether one is hit.
func (l *Loss) Hits(rng *rand.Rand) bool {
	if l.next > 0 {
		l.next--
		return true
	}
	return l.percent > 0 && rng.Float64()*100 < l.percent
}

// A Rule is a standing fault of requests: of a link, for some services, about a device, so many or a share of them, for a
// time. What a fault doesn't name doesn't limit it.
type Rule struct {
	Fault
	until time.Time
}

// NewRule makes a rule of a fault that begins now.
func NewRule(f Fault, now time.Time) *Rule {
	r := &Rule{Fault: f}
	if f.Count <= 0 {
		r.Count = -1 // no limit
	}
	if d := f.Duration(); d > 0 {
		r.until = now.Add(d)
	}
	return r
}

// Pick finds the first rule for a request and uses it once.
func Pick(rules []*Rule, q *Request, now time.Time, rng *rand.Rand) *Rule {
	for _, r := range rules {
		switch {
		case !r.About(q.Link), r.Count == 0, len(r.Services) > 0 && !slices.Contains(r.Services, q.Service),
			r.Device != "" && !slices.Contains(q.Devices, r.Device), !r.until.IsZero() && now.After(r.until),
			r.Percent > 0 && rng.Float64()*100 >= r.Percent:
			continue
		}
		if r.Count > 0 {
			r.Count--
		}
		return r
	}
	return nil
}
