package freeswitch

import (
	"maps"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// pair is two servers with one database. The recording's events come from east.
type pair struct{ east, west *shift }

func onPair(t *testing.T, test func(p pair)) {
	r := load(t, "agents/shared-database")
	synctest.Test(t, func(t *testing.T) {
		shared := new(sync.Map)
		server := func(address string) *shift {
			s := &shift{pbx: newPBX(t, r), k: newCluster(), rest: r}
			s.advanceTo("start")
			l := s.link(s.k, "t1.test")
			l.Address, l.Shared, l.State = address, shared, otherServer{s.k}
			s.c = s.open(l)
			s.k.lead(s.c)
			return s
		}
		p := pair{server("east:8021"), server("west:8021")}
		time.Sleep(peersEvery)
		test(p)
	})
}

// advanceTo plays east's events up to each of some consecutive marks. West has only the lists.
func (p pair) advanceTo(marks ...string) {
	for _, mark := range marks {
		synctest.Wait()
		p.west.mu.Lock()
		maps.Copy(p.west.answers, p.west.rest.Answers[mark])
		p.west.mu.Unlock()
		p.east.advanceTo(mark)
	}
}

// editLists replaces texts in the server's lists, without an event.
func (s *shift) editLists(oldNew ...string) {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	for command, answer := range s.answers {
		s.answers[command] = strings.NewReplacer(oldNew...).Replace(answer)
	}
}

// request returns the commands of an agent request, followed by its result.
func (s *shift) request(option string) string {
	s.sent() // the queries for Call-IDs
	commands := s.start(&driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "101", Option: option}})
	time.Sleep(peerTimeout + stuckWait)
	commands = agentChanges(commands + strings.Join(s.sent(), "; "))
	commands = strings.NewReplacer("callcenter_config tier set state", "tier", "@t1.test", "").Replace(commands)
	return strings.TrimSpace(commands + " " + s.outcome().GetResult().String() + " " + s.outcome().GetValue())
}

func TestServerFollowsTheRowsThatAnotherChanges(t *testing.T) {
	const want = "not_ready, ready, busy, ready"
	onPair(t, func(p pair) {
		p.advanceTo("break", "back", "ringing", "talking", "free")
		if got := p.west.reports(); got != want {
			t.Errorf("the second server reports %q, want %q", got, want)
		}
	})
}

func TestServerWithItsOwnDatabaseKeepsItsAgents(t *testing.T) {
	onPair(t, func(p pair) {
		p.east.advanceTo("break")
		if east, west := p.east.reports(), p.west.reports(); east != "not_ready" || west != "" {
			t.Errorf("the servers report %q and %q, want a break only on the first", east, west)
		}
	})
}

func TestRowsAreReadWhenAPeerIsLost(t *testing.T) {
	onPair(t, func(p pair) {
		p.west.editLists(available, onBreak)
		p.east.c.Close()
		time.Sleep(2 * peersEvery)
		if got := p.west.reports(); got != "not_ready" {
			t.Errorf("the second server reports %q, want the break whose event was lost", got)
		}
	})
}
