package model

import (
	"slices"
	"sort"
	"time"
)

// A Plan is the time of the model and what it will do by itself.
type Plan struct {
	Now time.Time
	due []*Timer // the earliest first
}

// A Timer is one planned move.
type Timer struct {
	At      time.Time
	move    func()
	stopped bool
	// pausable timers are those of the traffic.
	pausable bool
}

// Stop keeps the move from being made. It may be called on a nil timer.
func (t *Timer) Stop() {
	if t != nil {
		t.stopped = true
	}
}

// After plans a move. Moves due at the same instant are made in the order in which they were planned, so that a seed decides
// everything.
func (p *Plan) After(d time.Duration, move func()) *Timer {
	t := &Timer{At: p.Now.Add(d), move: move}
	p.insert(t)
	return t
}

func (p *Plan) insert(t *Timer) {
	i := sort.Search(len(p.due), func(i int) bool { return p.due[i].At.After(t.At) })
	p.due = slices.Insert(p.due, i, t)
}

// Next returns the earliest timer that hasn't been stopped, or nil.
func (p *Plan) Next() *Timer {
	for len(p.due) > 0 && p.due[0].stopped {
		p.pop()
	}
	if len(p.due) == 0 {
		return nil
	}
	return p.due[0]
}

func (p *Plan) pop() { p.due[0], p.due = nil, p.due[1:] }

// Advance makes all moves that are due at t, and calls settled after each: its events can go out. Each move is made at
// its own time, however late Advance is called.
func (p *Plan) Advance(t time.Time, settled func()) {
	for next := p.Next(); next != nil && !next.At.After(t); next = p.Next() {
		p.pop()
		if next.At.After(p.Now) {
			p.Now = next.At
		}
		next.move()
		settled()
	}
	if t.After(p.Now) {
		p.Now = t
	}
}
