package freeswitch

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// A phone that holds by its own key plays no audio until it sends a re-INVITE. uuid_hold off would only stop the
// music, so that the other party could hear a user who hears nothing.

// The session descriptions that a channel's party and FreeSWITCH have last sent.
const remoteSDP, localSDP = "switch_r_sdp", "rtp_local_sdp_str"

// resumeWait is how long a phone may take to obey the NOTIFY.
const resumeWait = 2 * time.Second

var offersHold = regexp.MustCompile(`a=(sendonly|inactive)|c=IN IP4 0\.0\.0\.0`).MatchString

// holdsByKey reports whether a dump's channel is held by its phone, rather than by uuid_hold.
func (r *request) holdsByKey(dump esl.Event) (bool, error) {
	if !isHeld(dump) {
		return false, nil
	}
	remote, err := r.variableOf(dump[channelID], remoteSDP)
	if err != nil || !offersHold(remote) {
		return false, err
	}
	local, err := r.variableOf(dump[channelID], localSDP)
	return !strings.Contains(local, "a=sendonly"), err
}

// resumeOnPhone sends a phone the NOTIFY to end its own hold, and fails unless its re-INVITE follows.
func (r *request) resumeOnPhone(phone string) error {
	var hasLeft bool
	notify := func() error { return r.write(false, esl.API("uuid_phone_event %s talk", esl.ID(phone))) }
	err := r.AwaitWithin(resumeWait, notify, func() bool {
		hasLeft = !r.Model.Channels[phone].InCall()
		return hasLeft || r.last.Name() == "CHANNEL_UNHOLD" && r.last[channelID] == phone
	})
	switch {
	case errors.Is(err, softswitch.ErrLate):
		return softswitch.ErrWrongState.Because("the phone ignores the NOTIFY that ends its own hold: resume the call on the phone")
	case err == nil && hasLeft:
		return softswitch.ErrNoConnection
	}
	return err
}

// endSwitchHold ends a uuid_hold, which cannot be ended once its channel has a new bridge. A hold by the phone's
// own key stays: FreeSWITCH has responded to that with recvonly.
func (l leg) endSwitchHold() esl.Word {
	return esl.Phrase("${uuid_hold(off ${cond(%s == true ? %s : none)})}", matches(l.get(localSDP), esl.Phrase("sendonly")), l.id)
}
