package freeswitch

import (
	"errors"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// A script that generates the dialplan can fail at a query that has no call, and log an error.

// locatePause is how long a context that FreeSWITCH has not found is not requested again.
const locatePause = time.Hour

// locateWait is how long a request waits for the dialplan. It then continues as for one that cannot be read.
const locateWait = 2 * time.Second

// bindsFusionPBX matches a lua.conf in which FusionPBX's script serves the dialplan.
var bindsFusionPBX = regexp.MustCompile(`(?s)app\.lua xml_handler.*"xml-handler-bindings"[^>]*dialplan`).MatchString

// dialplanSource is what a link has learnt of its dialplan. It is safe for concurrent use.
type dialplanSource struct {
	isFusionPBX atomic.Pointer[bool]      // nil until a request has read lua.conf
	missedAt    atomic.Pointer[time.Time] // when FreeSWITCH last found no context
}

// readDialplan returns the XML of the tenant's context; empty if it cannot be read, or not within locateWait.
func (r *request) readDialplan() (string, error) {
	context, err := r.locateContext(time.Now().Add(locateWait))
	if errors.Is(err, softswitch.ErrLate) {
		r.o.Logger.Info("destination not checked: FreeSWITCH's dialplan source is slow", "link", r.o.Name, "intent", r.Intent)
		return "", nil
	}
	return context, err
}

func (r *request) locateContext(deadline time.Time) (string, error) {
	receive := func(result <-chan error) error { return r.ReceiveWithin(time.Until(deadline), result) }
	source := &r.dialplanSource
	if source.isFusionPBX.Load() == nil {
		scripts, err := r.lookUp(esl.API("xml_locate configuration configuration name lua.conf"), receive)
		if err != nil {
			return "", err
		}
		source.isFusionPBX.Store(new(bindsFusionPBX(scripts)))
	}
	// FusionPBX's script logs an error for each xml_locate of a context, so it receives none.
	missed := source.missedAt.Load()
	if *source.isFusionPBX.Load() || missed != nil && time.Since(*missed) < locatePause {
		return "", nil
	}
	context, err := r.lookUp(esl.LocateContext(r.own.Context), receive)
	if err == nil && !strings.Contains(context, "<context") {
		source.missedAt.Store(new(time.Now()))
	}
	return context, err
}
