package cstamap

import (
	"strconv"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/transport/csta"
)

// Limits of a PlayMessage.
const (
	maxPlay    = time.Hour
	maxCollect = 32 // digits
	maxMessage = 64 // bytes
)

// mediaResponses make the positive responses to the services that only Holdline provides.
var mediaResponses = map[fsmpb.Service]func() csta.Message{
	fsmpb.Service_PLAY_MESSAGE:      empty[csta.PlayMessageResponse],
	fsmpb.Service_STOP_PLAYING:      empty[csta.StopResponse],
	fsmpb.Service_RECORD_MESSAGE:    empty[csta.RecordMessageResponse],
	fsmpb.Service_SUSPEND_RECORDING: empty[csta.SuspendResponse],
	fsmpb.Service_RESUME_RECORDING:  empty[csta.ResumeResponse],
	fsmpb.Service_STOP_RECORDING:    empty[csta.StopResponse],
	fsmpb.Service_ASSOCIATE_DATA:    empty[csta.AssociateDataResponse],
}

// partsOfMedia is partsOfRequest for those services. Stop is read as the end of a recording.
func partsOfMedia(m csta.Message) (p requestParts, ok bool) {
	switch m := m.(type) {
	case *csta.PlayMessage:
		p = requestParts{service: fsmpb.Service_PLAY_MESSAGE, first: &m.OverConnection, option: &m.MessageToBePlayed, extensions: &m.Extensions}
	case *csta.RecordMessage:
		p = requestParts{service: fsmpb.Service_RECORD_MESSAGE, first: &m.CallToBeRecorded}
	case *csta.Suspend:
		p = requestParts{service: fsmpb.Service_SUSPEND_RECORDING, first: &m.Connection}
	case *csta.Resume:
		p = requestParts{service: fsmpb.Service_RESUME_RECORDING, first: &m.Connection}
	case *csta.Stop:
		p = requestParts{service: fsmpb.Service_STOP_RECORDING, first: &m.Connection}
	case *csta.AssociateData:
		p = requestParts{service: fsmpb.Service_ASSOCIATE_DATA, first: &m.ExistingCall, account: &m.AccountCode, correlator: &m.CorrelatorData, extensions: &m.Extensions}
	default:
		return p, false
	}
	return p, true
}

// Emulated is Request for a switch that does not speak CSTA. It also reads Holdline's own private data.
func Emulated(m csta.Message) (*fsmpb.Request, secret.Secret, *csta.ErrorCode) {
	r, s, code := Request(m)
	if code != nil {
		return r, s, code
	}
	invalid := func(value csta.ErrorValue) (*fsmpb.Request, secret.Secret, *csta.ErrorCode) {
		return nil, secret.Secret{}, &csta.ErrorCode{Category: csta.ErrorOperation, Value: value}
	}
	own, err := ReadOwn(Extensions(r.Private))
	if err != nil {
		return invalid("invalidParameterValue")
	}
	if own.Variables != nil {
		if r.Data == nil {
			r.Data = new(fsmpb.CallData)
		}
		r.Data.Named = own.Variables
	}
	switch m := m.(type) {
	case *csta.SetAgentState:
		r.Reason = own.Reason
	case *csta.PlayMessage:
		if ms := get(m.Duration); ms < 0 || ms > int(maxPlay.Milliseconds()) || len(r.Option) > maxMessage {
			return invalid("valueOutOfRange")
		}
		r.DurationMs = uint32(get(m.Duration))
		if get(get(m.Termination).DTMFDigitDetected) {
			r.Collect = 1
		}
		if own.Collect != "" {
			n, err := strconv.Atoi(own.Collect)
			if err != nil || n < 0 || n > maxCollect {
				return invalid("valueOutOfRange")
			}
			r.Collect = uint32(n)
		}
	}
	return r, s, nil
}
