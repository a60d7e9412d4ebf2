package ctl

import (
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/holdline/holdline/transport/api"
)

const (
	// standbyWait limits the wait for a starting standby, unless --timeout is given.
	standbyWait = 5 * time.Minute
	// The times after which a leader is asked to report a standby's progress. Each report is an entry in
	// the audit log.
	firstProgress = time.Second
	nextProgress  = 5 * time.Second
)

// startingStandby matches a leader's refusal while a standby starts its monitors. Leaders of 0.14 mark it
// in no other way.
var startingStandby = regexp.MustCompile(`the standby of (\S+) is still starting, and (\d+) devices`)

// awaitStandby repeats a request for a planned switchover while the leader refuses it for a starting
// standby, and prints the progress to standard error.
func (c *cmd) awaitStandby(request func(progressMS uint32) error) error {
	limit, progress := standbyWait, firstProgress
	if holder(c.Context, "timeout").IsSet("timeout") {
		limit = c.apiConfig.Timeout * 4 / 5 // the switchover needs the rest
	}
	if c.apiConfig.Timeout < defaultTimeout {
		// A leader cannot tell a slow standby from a stalled one in so short a request, so none is repeated.
		return request(0)
	}
	for end := time.Now().Add(limit); ; progress = min(nextProgress, time.Until(end)) {
		err := request(uint32(progress.Milliseconds()))
		if !errors.Is(err, api.ErrRefused) || time.Until(end) < firstProgress {
			return err
		}
		standby := startingStandby.FindStringSubmatch(err.Error())
		if standby == nil {
			return err
		}
		fmt.Fprintf(c.std.Err, "waiting for the standby of %s: %s devices are not covered yet\n", clean(standby[1]), standby[2])
	}
}
