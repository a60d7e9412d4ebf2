package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// orders is how many random orders of events a cluster lives through: in a soak, or in
// seconds. HOLDLINE_ORDER tries one alone.
func orders() (from, to int) {
	if one, err := strconv.Atoi(os.Getenv("HOLDLINE_ORDER")); err == nil {
		return one, one + 1
	}
	if os.Getenv("HOLDLINE_SOAK") != "" {
		return 0, 2000
	}
	return 0, 20
}

// Nodes die, lose their disks or get old images of them, move, are cut off, removed and added in
// any order, on disks of any speed, while something is always being written. A majority of disks
// stays well. Then whatever was committed is there, no term had two leaders, and nobody had to
// lend a hand but to those that were removed.
//
// Planted by hand, each seen to fail: an empty disk that votes (admission.Empty), an image that is
// taken for the disk (Node.isCopy), data set aside that form a cluster (planCluster).
func TestNodesComeAndGo(t *testing.T) {
	short.Skip(t)
	from, to := orders()
	for order := from; order < to && !t.Failed(); order++ {
		synctest.Test(t, func(t *testing.T) {
			size := 3
			if order%4 == 3 {
				size = 5
			}
			c := newChaos(t, size, uint64(order))
			defer c.end()
			defer func() {
				if t.Failed() {
					t.Logf("order %d: %s", order, strings.Join(c.story, "; "))
					for id, n := range c.nodes {
						t.Logf("%s: hears %q, out because %q, waits because %q, knows %v", id, n.Role().Leader(), n.Outside(), n.Forming(), n.Configuration().Servers)
					}
				}
			}()
			c.settle()
			for _, p := range c.peers {
				c.register(p.ID)
			}
			for range 12 {
				c.disturb()
				c.write()
				c.look()
			}
			c.calm()
			c.allAside()
		})
	}
}

type chaos struct {
	*virtual
	rnd     *rand.Rand
	leaders map[uint64]string // by term
	at      map[string]string // addresses of those who moved
	written []string
	// starting ends the start of a node, which may wait for the others for long.
	starting map[string]func()
	story    []string
	moves    int
	images   map[string]*image       // of disks, from before the last start
	old      map[string]*store.Store // disks that are made from images
}

// image is a copy of a disk.
type image struct {
	numbers map[string]uint64
	texts   map[string][]byte
	logs    []*raft.Log
}

func (c *chaos) image(s *store.Store) *image {
	m := &image{numbers: make(map[string]uint64), texts: make(map[string][]byte)}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "Age", "Applied"} {
		m.numbers[key], _ = s.Stable.GetUint64([]byte(key))
	}
	for _, key := range []string{"LastVoteCand", "Disk", "Notes", "Logged", "Verdict"} {
		m.texts[key], _ = s.Stable.Get([]byte(key))
	}
	first, _ := s.Logs.FirstIndex()
	last, _ := s.Logs.LastIndex()
	for i := first; i > 0 && i <= last; i++ {
		l := new(raft.Log)
		if err := s.Logs.GetLog(i, l); err != nil {
			c.t.Fatal(err)
		}
		m.logs = append(m.logs, l)
	}
	return m
}

// disk is an empty one, or one with an image's data, as fast as it comes.
func (c *chaos) disk(m *image) *store.Store {
	mem := raft.NewInmemStore()
	s := store.New(&slowDisk{LogStore: mem, takes: time.Duration(c.rnd.IntN(20)) * time.Millisecond}, mem, raft.NewInmemSnapshotStore(), store.Options{Clock: clock.Monotonic()})
	if m == nil {
		return s
	}
	err := s.Logs.StoreLogs(m.logs)
	for key, v := range m.numbers {
		err = errors.Join(err, s.Stable.SetUint64([]byte(key), v))
	}
	for key, v := range m.texts {
		err = errors.Join(err, s.Stable.Set([]byte(key), v))
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

// change gives a node another disk.
func (c *chaos) change(id string, s *store.Store) {
	c.down(id)
	if err := c.stores[id].Close(); err != nil {
		c.t.Error(err)
	}
	c.stores[id] = s
	delete(c.images, id)
	c.up(id)
}

// afresh is a disk whose data were set aside.
func (c *chaos) afresh() *store.Store {
	s := c.disk(nil)
	s.Joins = true
	return s
}

// cede has nodes begin anew that are to.
func (c *chaos) cede() {
	for id := range c.nodes {
		select {
		case why := <-c.ceded[id]:
			c.say("%s begins anew as %s", id, why)
			c.change(id, c.afresh())
		default:
		}
	}
}

func (c *chaos) say(format string, args ...any) {
	c.story = append(c.story, fmt.Sprintf(format, args...))
}

func (c *chaos) address(id string) string {
	if at, ok := c.at[id]; ok {
		return at
	}
	return id
}

// disturb does one thing to one node, and gives the cluster some time, or none.
func (c *chaos) disturb() {
	c.cede()
	var ids []string
	for _, p := range c.peers {
		ids = append(ids, p.ID)
	}
	id := ids[c.rnd.IntN(len(ids))]
	switch c.rnd.IntN(8) {
	case 0:
		c.say("%s dies and returns", id)
		c.down(id)
		c.images[id] = c.image(c.stores[id])
		c.up(id)
	case 1:
		if !c.whole() {
			return // another disk must not be lost until this one's place is taken
		}
		c.say("%s loses its disk", id)
		c.change(id, c.disk(nil))
	case 2:
		c.moves++
		c.say("%s moves to m%d", id, c.moves)
		c.down(id)
		c.at[id] = fmt.Sprintf("m%d", c.moves)
		c.says(id, c.at[id])
		c.up(id)
	case 3:
		other := ids[c.rnd.IntN(len(ids))]
		if other == id {
			return
		}
		c.say("%s and %s are cut off", id, other)
		a, b := c.address(id), c.address(other)
		c.net.Cut(a, b)
		time.Sleep(time.Duration(c.rnd.IntN(8000)) * time.Millisecond)
		c.net.Heal(a, b)
	case 4:
		if c.nodes["n9"] == nil {
			c.say("n9 joins")
			c.stores["n9"] = c.disk(nil)
			c.up("n9")
		}
	case 6:
		age := uint64(0)
		for _, n := range c.nodes {
			if known, ok := n.Replica().View().Node(id); ok {
				age = max(age, known.Age)
			}
		}
		m := c.images[id]
		if m == nil || age <= m.numbers["Age"] || !c.whole() {
			return // nobody has heard of a start since that image was made
		}
		c.say("%s gets an old image of its disk", id)
		c.old[id] = c.disk(m)
		c.change(id, c.old[id])
	case 7:
		if lead, _ := c.leader(); c.whole() && id != lead.o.ID {
			c.say("%s is removed, and joins anew", id)
			_ = lead.members.Remove(c.t.Context(), id, false) // or perhaps later
			c.change(id, c.afresh())
		}
	case 5:
		c.say("all die and return")
		for _, id := range ids {
			c.down(id)
		}
		for _, id := range ids {
			c.up(id)
		}
	}
	time.Sleep(time.Duration(c.rnd.IntN(4000)) * time.Millisecond)
}

func (c *chaos) down(id string) {
	c.net.Kill(c.address(id))
	if end := c.starting[id]; end != nil {
		end()
		delete(c.starting, id)
	}
	if c.nodes[id] != nil {
		c.clean(id)
	}
}

func (c *chaos) end() {
	for id := range c.nodes {
		c.down(id)
	}
	c.close()
}

func (c *chaos) up(id string) {
	n := c.openAt(id, c.address(id))
	ctx, cancel := context.WithCancel(c.t.Context())
	started := make(chan struct{})
	go func() {
		defer close(started)
		if err := n.Start(ctx); err != nil && !errors.Is(err, context.Canceled) {
			c.t.Errorf("start %s: %v", id, err)
			return
		}
		_ = n.Register(ctx)
	}()
	c.starting[id] = func() { cancel(); <-started }
}

// whole tells whether as many nodes vote as shall, and all know it and hear a leader.
func (c *chaos) whole() bool {
	for _, n := range c.nodes {
		votes := 0
		for _, m := range n.Configuration().Servers {
			if m.Suffrage == raft.Voter {
				votes++
			}
		}
		if votes != len(c.peers) || !n.Role().LeaderKnown() || !slices.Equal(n.Configuration().Servers, c.nodes["n1"].Configuration().Servers) {
			return false
		}
	}
	return true
}

// write puts something into the log through any node, and remembers it if it was committed.
func (c *chaos) write() {
	name := fmt.Sprintf("s%d", len(c.story)*1000+len(c.written))
	for _, n := range c.nodes {
		ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Second)
		_, err := n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name}}}})
		cancel()
		if err == nil {
			c.written = append(c.written, name)
		}
		return
	}
}

// look notes who leads in which term.
func (c *chaos) look() {
	for id, n := range c.nodes {
		term := n.Late().CurrentTerm()
		if n.Late().State() == raft.Leader && n.Late().CurrentTerm() == term {
			if other, ok := c.leaders[term]; ok && other != id {
				c.t.Errorf("%s and %s lead in term %d", other, id, term)
			}
			c.leaders[term] = id
		}
	}
}

// calm waits until all is well again, and compares.
func (c *chaos) calm() {
	c.await(3*time.Minute, "all voters hear a leader", func() bool { c.cede(); return c.whole() })
	for id, s := range c.old {
		if c.stores[id] == s {
			c.t.Errorf("%s goes on with an old image of its disk", id)
		}
	}
	lead, _ := c.leader()
	for id, n := range c.nodes {
		v, err := n.Replica().WaitFor(c.t.Context(), func(s *fsm.State) bool { return s.Index() >= lead.Replica().View().Index() })
		if err != nil {
			c.t.Fatal(err)
		}
		for _, name := range c.written {
			if _, ok := v.Switch(name); !ok {
				c.t.Errorf("%s lost %s, which was committed", id, name)
			}
		}
	}
}

// allAside has every node's data set aside: they must not take each other for new disks.
func (c *chaos) allAside() {
	for _, p := range c.peers {
		c.down(p.ID)
		if err := c.stores[p.ID].Close(); err != nil {
			c.t.Error(err)
		}
		c.stores[p.ID] = c.afresh()
	}
	for _, p := range c.peers {
		c.up(p.ID)
	}
	time.Sleep(10 * time.Second)
	for _, p := range c.peers {
		if c.nodes[p.ID].Role().LeaderKnown() {
			c.t.Errorf("%s has a cluster, formed by disks whose data were set aside", p.ID)
		}
	}
}
