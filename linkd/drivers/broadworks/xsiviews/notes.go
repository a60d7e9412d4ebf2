package xsiviews

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
	"google.golang.org/protobuf/proto"
)

// An event's meaning depends on the earlier ones, which no snapshot shows. So the leader replicates
// each device's view and event order as notes, on the last fact of the event that changed them. The
// next leader restores them, and maps every later event as its predecessor would have.
//
// A device has a head note, a note for the calls that it has left, and one for each half. Their values
// are JSON: never rename a field.

// The prefixes of the notes' keys.
const (
	headKey = "head/"
	leftKey = "left/"
	halfKey = "half/"
)

// notesPerFact bounds the bytes of a fact's notes.
const notesPerFact = 64 << 10

// headNote is all of a device but its halves. A device's other notes count only with it.
type headNote struct {
	Orders map[xsi.Package]Position `json:"orders,omitempty"` // the device's own subscription has no package
	Halves int                      `json:"halves,omitempty"` // the state drops notes beyond its limits
	Whole  bool                     `json:"whole,omitempty"`

	Conference     *conferenceNote   `json:"conference,omitempty"`
	ConferenceOver bool              `json:"conference_over,omitempty"`
	MayHaveLeft    string            `json:"may_have_left,omitempty"`
	Expected       string            `json:"expected,omitempty"`
	Barged         map[string]string `json:"barged,omitempty"` // callIds by tracking ID

	Agent      []byte   `json:"agent,omitempty"` // an fsmpb.Agent
	AgentKnown bool     `json:"agent_known,omitempty"`
	Queues     []string `json:"queues,omitempty"`

	Services []xsi.ServiceName `json:"services,omitempty"` // whose settings the state has
}

type conferenceNote struct {
	Members    []string `json:"members,omitempty"`
	Held       bool     `json:"held,omitempty"`
	Supervised bool     `json:"supervised,omitempty"`
}

// halfNote is comparable, so that an event of a long queue encodes only the calls that it changed.
type halfNote struct {
	Device      string          `json:"device"`
	ID          string          `json:"id"`
	Rank        int             `json:"rank"`
	Tracking    string          `json:"tracking,omitempty"`
	Formerly    idList          `json:"formerly,omitempty"`
	Personality xsi.Personality `json:"personality,omitempty"`
	State       xsi.CallState   `json:"state,omitempty"`
	Far         string          `json:"far,omitempty"`
	Answered    bool            `json:"answered,omitempty"`
	Detached    bool            `json:"detached,omitempty"`
	AllowAnswer bool            `json:"allow_answer,omitempty"`
	AllowTalk   bool            `json:"allow_talk,omitempty"`
	Old         bool            `json:"old,omitempty"`
	NoControl   bool            `json:"no_control,omitempty"`
	Recording   string          `json:"recording,omitempty"`
	Treated     bool            `json:"treated,omitempty"`
	Failed      bool            `json:"failed,omitempty"`
	Dialled     bool            `json:"dialled,omitempty"`
	Supervises  string          `json:"supervises,omitempty"`
	Joined      bool            `json:"joined,omitempty"`
	Supervisors idList          `json:"supervisors,omitempty"`
	Barged      bool            `json:"barged,omitempty"`
	Peer        string          `json:"peer,omitempty"`

	// Only an offer that stands is replicated. The absence of one is no evidence for the next leader,
	// because a request that makes one may be under way.
	Offered   bool   `json:"offered,omitempty"`
	Agent     string `json:"agent,omitempty"`
	Announced bool   `json:"announced,omitempty"`
	Bounced   bool   `json:"bounced,omitempty"`
}

// idList is a comparable list of strings from XML, which cannot contain its separator.
type idList string

func joinIDs(ids []string) idList { return idList(strings.Join(ids, "\x00")) }

func (l idList) split() []string {
	if l == "" {
		return nil
	}
	return strings.Split(string(l), "\x00")
}

func noteOfHalf(device string, h *half, o *offer) halfNote {
	n := halfNote{
		Device: device, ID: h.id, Rank: h.rank, Tracking: h.tracking, Formerly: joinIDs(h.formerly), Personality: h.personality, State: h.state, Far: h.far,
		Answered: h.answered, Detached: h.detached, AllowAnswer: h.allowAnswer, AllowTalk: h.allowTalk, Old: h.old, NoControl: h.noControl,
		Recording: h.recording, Treated: h.treated, Failed: h.failed, Dialled: h.dialled, Supervises: h.supervises, Joined: h.joined,
		Supervisors: joinIDs(h.supervisors), Barged: h.barged, Peer: h.peer,
	}
	if o != nil && o.state == Offered {
		n.Offered, n.Agent, n.Announced, n.Bounced = true, o.agent, o.announced, o.bounced
	}
	return n
}

// addTo appends the half to a view.
func (n halfNote) addTo(v *view) {
	v.halves = append(v.halves, &half{
		id: n.ID, tracking: n.Tracking, formerly: n.Formerly.split(), personality: n.Personality, state: n.State, far: n.Far,
		answered: n.Answered, detached: n.Detached, allowAnswer: n.AllowAnswer, allowTalk: n.AllowTalk, old: n.Old, noControl: n.NoControl,
		recording: n.Recording,
		rank:      n.Rank, treated: n.Treated, failed: n.Failed, dialled: n.Dialled, supervises: n.Supervises, joined: n.Joined,
		supervisors: n.Supervisors.split(), barged: n.Barged, peer: n.Peer,
	})
	if n.Offered {
		o := v.offer(n.ID)
		o.state, o.agent, o.announced, o.bounced = Offered, n.Agent, n.Announced, n.Bounced
	}
}

// deviceNotes are a device's notes as the state has them once this link's facts are applied.
type deviceNotes struct {
	head, left string
	halves     map[string]halfNote // by callId
}

func (vs *Views) notesOf(device string) *deviceNotes {
	if vs.written[device] == nil {
		vs.written[device] = &deviceNotes{halves: make(map[string]halfNote)}
	}
	return vs.written[device]
}

// WithNotes adds to an event's facts the changes of its device, and of as many others as fit.
func (vs *Views) WithNotes(device string, facts []*fsmpb.Fact) []*fsmpb.Fact {
	notes := vs.takeChanges(device)
	for other := range vs.changed {
		if noteBytes(notes) >= notesPerFact/2 {
			break
		}
		notes = append(notes, vs.takeChanges(other)...)
	}
	size := 0
	for _, n := range notes {
		if size >= notesPerFact {
			facts, size = append(facts, new(fsmpb.Fact)), 0
		}
		last := facts[len(facts)-1]
		last.Notes = append(last.Notes, n)
		size += len(n.Key) + len(n.Value)
	}
	return facts
}

func noteBytes(notes []*fsmpb.Note) (size int) {
	for _, n := range notes {
		size += len(n.Key) + len(n.Value)
	}
	return size
}

// takeChanges returns the notes that bring the state up to a device's view.
func (vs *Views) takeChanges(device string) (notes []*fsmpb.Note) {
	delete(vs.changed, device)
	put := func(key, value string) { notes = append(notes, &fsmpb.Note{Key: key, Value: []byte(value)}) }
	v, was := vs.byDevice[device], vs.notesOf(device)
	head, left, live := "", "", make(map[string]bool)
	if v == nil {
		delete(vs.written, device)
	} else {
		head, left = encode(vs.headOf(device, v)), v.leftNote()
		rank := 0
		for _, h := range v.halves {
			rank = max(rank+1, h.rank)
			h.rank, live[h.id] = rank, true
			if n := noteOfHalf(device, h, v.offers[h.id]); n != was.halves[h.id] {
				was.halves[h.id] = n
				put(halfKey+device+"/"+h.id, encode(n))
			}
		}
	}
	for id := range was.halves {
		if !live[id] {
			delete(was.halves, id)
			put(halfKey+device+"/"+id, "")
		}
	}
	if left != was.left {
		put(leftKey+device, left)
	}
	// Notes that may be divided among facts are void until the last of them is applied.
	if noteBytes(notes) >= notesPerFact/2 {
		notes = slices.Insert(notes, 0, &fsmpb.Note{Key: headKey + device})
		was.head = ""
	}
	if head != was.head {
		put(headKey+device, head)
	}
	was.head, was.left = head, left
	return notes
}

func encode(note any) string {
	text, _ := json.Marshal(note) // notes have only strings, numbers and booleans
	return string(text)
}

// leftNote has the tracking IDs of the halves that have ended; nothing else of them is used.
func (v *view) leftNote() string {
	if len(v.left) == 0 {
		return ""
	}
	var all [][]string
	for _, h := range v.left {
		all = append(all, append([]string{h.tracking}, h.formerly...))
	}
	return encode(all)
}

func (vs *Views) headOf(device string, v *view) headNote {
	n := headNote{
		Orders: make(map[xsi.Package]Position), Halves: len(v.halves), Whole: v.whole, ConferenceOver: v.conferenceOver, MayHaveLeft: v.mayHaveLeft,
		Expected: v.expected, Barged: make(map[string]string), AgentKnown: v.agentKnown, Queues: v.queues,
	}
	for _, p := range append([]xsi.Package{""}, vs.users.PersonPackages()...) {
		if position, ok := vs.positions[Stream{device, p}]; ok {
			n.Orders[p] = position
		}
		if name, ok := services[p]; ok && vs.KnowsService(device, name) {
			n.Services = append(n.Services, name)
		}
	}
	if c := v.conference; c != nil {
		n.Conference = &conferenceNote{c.members, c.held, c.supervised}
	}
	for tracking, b := range vs.barged {
		if b.agent == device {
			n.Barged[tracking] = b.callID
		}
	}
	if v.agent != nil {
		n.Agent, _ = proto.Marshal(v.agent) // invalid UTF-8 leaves the agent to its next event
	}
	return n
}
