package cstalink

import (
	"slices"
	"strings"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// maxHandles bounds the handles that are remembered; the one that was used least recently goes.
const maxHandles = 16384

// handles are the registrations and cross references that the switch gave to clients on this
// association, and the switch's requests that wait for a client's response. They are for whoever
// holds the event lock.
type handles struct {
	sessions *simplelru.LRU[string, []uint64] // by "element=value"
	waiting  map[uint16]driver.Timer
}

func (h *handles) empty() bool { return h.sessions == nil || h.sessions.Len() == 0 }

// own gives handles to sessions.
func (h *handles) own(list []string, sessions []uint64) {
	if len(sessions) == 0 || len(list) == 0 {
		return
	}
	if h.sessions == nil {
		h.sessions, _ = simplelru.NewLRU[string, []uint64](maxHandles, nil) // fails for sizes below 1 only
	}
	for _, handle := range list {
		h.sessions.Add(handle, sessions)
	}
}

// owners are the sessions that own the first known one of some handles.
func (h *handles) owners(list []string) []uint64 {
	for i := 0; i < len(list) && h.sessions != nil; i++ {
		if sessions, ok := h.sessions.Get(list[i]); ok {
			return sessions
		}
	}
	return nil
}

// usable reports whether none of some handles belongs to other sessions only.
func (h *handles) usable(list []string, session uint64) bool {
	return !slices.ContainsFunc(list, func(handle string) bool {
		owners := h.owners([]string{handle})
		return owners != nil && !slices.Contains(owners, session)
	})
}

func (h *handles) release(list []string) {
	for i := 0; i < len(list) && h.sessions != nil; i++ {
		h.sessions.Remove(list[i])
	}
}

// releaseAll releases every handle of one element.
func (h *handles) releaseAll(element string) {
	if h.sessions != nil {
		h.release(slices.DeleteFunc(h.sessions.Keys(), func(handle string) bool { return !strings.HasPrefix(handle, element+"=") }))
	}
}

// await notes a request of the switch, and starts its time limit.
func (h *handles) await(invoke uint16, limit func() driver.Timer) bool {
	if len(h.waiting) >= maxControl {
		return false
	}
	if h.waiting == nil {
		h.waiting = make(map[uint16]driver.Timer)
	}
	h.waiting[invoke].Stop()
	h.waiting[invoke] = limit()
	return true
}

// respond reports whether a request of the switch still waits, and ends its wait.
func (h *handles) respond(invoke uint16) bool {
	limit, ok := h.waiting[invoke]
	limit.Stop()
	delete(h.waiting, invoke)
	return ok
}

func hasHandle(list []string, element string) bool {
	return slices.ContainsFunc(list, func(handle string) bool { return strings.HasPrefix(handle, element+"=") })
}
