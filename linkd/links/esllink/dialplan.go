package esllink

import (
	"regexp"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/esl"
)

// A script that generates the dialplan can fail at a query that has no call, and log an error.

// locatePause is how long a context that FreeSWITCH has not found is not requested again.
const locatePause = time.Hour

// bindsFusionPBX matches a lua.conf in which FusionPBX's script serves the dialplan.
var bindsFusionPBX = regexp.MustCompile(`(?s)app\.lua xml_handler.*"xml-handler-bindings"[^>]*dialplan`).MatchString

// readDialplan returns the XML of the tenant's context; empty if it cannot be read.
func (r *request) readDialplan() (string, error) {
	if missed := r.contextMissedAt.Load(); missed != nil && time.Since(*missed) < locatePause {
		return "", nil
	}
	scripts, err := r.query(esl.API("xml_locate configuration configuration name lua.conf"))
	if err != nil || bindsFusionPBX(scripts) {
		return "", err
	}
	context, err := r.query(esl.LocateContext(r.own.Context))
	if err == nil && !strings.Contains(context, "<context") {
		r.contextMissedAt.Store(new(time.Now()))
	}
	return context, err
}
