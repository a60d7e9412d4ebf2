package clients

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/clients/auth"
)

// A listener remembers up to maxStrangers rejected peers for status, each for strangerMemory.
const (
	strangerMemory = 5 * time.Minute
	maxStrangers   = 8
)

func (l *Listener) noteStranger(p auth.Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, ok := l.refused[p.String()]; ok || len(l.refused) < maxStrangers {
		l.refused[p.String()] = refusal{p, time.Now()}
	}
}

type refusal struct {
	peer auth.Peer
	at   time.Time
}

// Refused returns the peers that were rejected recently, and that would still be rejected.
func (l *Listener) Refused() (peers []auth.Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.d.Replica.View()
	maps.DeleteFunc(l.refused, func(_ string, r refusal) bool {
		return time.Since(r.at) > strangerMemory || l.o.ServesStrangers(v) || !auth.Recognise(v, l.known, r.peer).Stranger
	})
	for _, name := range slices.Sorted(maps.Keys(l.refused)) {
		peers = append(peers, l.refused[name].peer)
	}
	return peers
}

// Name returns the listener's name in the node's file.
func (l *Listener) Name() string { return l.place.Name }
