package csta

// Voice services (ECMA-269 26.1) and Associate Data (18.1.1). Decode returns these as
// *UnknownMessage, so that a relay passes them whatever their content; DecodeMedia reads them.

// mediaCatalogue makes an empty message for each root element.
var mediaCatalogue = map[string]func() Message{
	"PlayMessage":           func() Message { return new(PlayMessage) },
	"PlayMessageResponse":   func() Message { return new(PlayMessageResponse) },
	"RecordMessage":         func() Message { return new(RecordMessage) },
	"RecordMessageResponse": func() Message { return new(RecordMessageResponse) },
	"Stop":                  func() Message { return new(Stop) },
	"StopResponse":          func() Message { return new(StopResponse) },
	"Suspend":               func() Message { return new(Suspend) },
	"SuspendResponse":       func() Message { return new(SuspendResponse) },
	"Resume":                func() Message { return new(Resume) },
	"ResumeResponse":        func() Message { return new(ResumeResponse) },
	"AssociateData":         func() Message { return new(AssociateData) },
	"AssociateDataResponse": func() Message { return new(AssociateDataResponse) },
	"PlayEvent":             func() Message { return new(PlayEvent) },
}

// NewMedia is New that also makes the voice services, AssociateData and PlayEvent.
func NewMedia(root string) Message {
	if made := mediaCatalogue[root]; made != nil {
		return made()
	}
	return New(root)
}

// DecodeMedia is Decode that also reads the voice services, AssociateData and PlayEvent.
func DecodeMedia(body []byte) (Message, Info, error) { return (&Decoder{media: true}).Decode(body) }

// PlayMessage plays a message on a connection.
type PlayMessage struct {
	MessageToBePlayed string
	OverConnection    ConnectionID
	Duration          *int // milliseconds
	Termination       *TerminatingConditions
	Extensions        *Extensions
}

func (m *PlayMessage) fields(c *coder) {
	c.text("messageToBePlayed", &m.MessageToBePlayed, req)
	c.connection("overConnection", &m.OverConnection, req)
	c.number("duration", &m.Duration, opt)
	one(c, "termination", &m.Termination, opt)
	c.extensions(&m.Extensions)
}

// TerminatingConditions say what ends a message.
type TerminatingConditions struct {
	DurationExceeded, DTMFDigitDetected, EndOfMessageDetected, SpeechDetected *bool
}

func (t *TerminatingConditions) fields(c *coder) {
	c.flag("durationExceeded", &t.DurationExceeded, opt)
	c.flag("dTMFDigitDetected", &t.DTMFDigitDetected, opt)
	c.flag("endOfMessageDetected", &t.EndOfMessageDetected, opt)
	c.flag("speechDetected", &t.SpeechDetected, opt)
}

// RecordMessage starts to record a connection.
type RecordMessage struct {
	CallToBeRecorded ConnectionID
	Extensions       *Extensions
}

func (m *RecordMessage) fields(c *coder) {
	c.connection("callToBeRecorded", &m.CallToBeRecorded, req)
	c.extensions(&m.Extensions)
}

// RecordMessageResponse names the recording.
type RecordMessageResponse struct {
	ResultingMessage string
	Extensions       *Extensions
}

func (m *RecordMessageResponse) fields(c *coder) {
	c.text("resultingMessage", &m.ResultingMessage, req)
	c.extensions(&m.Extensions)
}

// Stop ends the playing or recording of a message.
type Stop struct {
	Connection         ConnectionID
	MessageToBeStopped string
	Extensions         *Extensions
}

func (m *Stop) fields(c *coder) {
	c.connection("connection", &m.Connection, req)
	c.text("messageToBeStopped", &m.MessageToBeStopped, opt)
	c.extensions(&m.Extensions)
}

// Suspend pauses a recording.
type Suspend struct {
	Connection ConnectionID
	Message    string
	Extensions *Extensions
}

func (m *Suspend) fields(c *coder) {
	c.connection("connection", &m.Connection, req)
	c.text("message", &m.Message, opt)
	c.extensions(&m.Extensions)
}

// Resume continues a recording.
type Resume struct {
	Connection      ConnectionID
	MessageToResume string
	Extensions      *Extensions
}

func (m *Resume) fields(c *coder) {
	c.connection("connection", &m.Connection, req)
	c.text("messageToResume", &m.MessageToResume, opt)
	c.extensions(&m.Extensions)
}

// AssociateData attaches data to a call.
type AssociateData struct {
	ExistingCall   ConnectionID
	AccountCode    []byte
	CorrelatorData []byte
	Extensions     *Extensions
}

func (m *AssociateData) fields(c *coder) {
	c.connection("existingCall", &m.ExistingCall, req)
	c.octets("accountCode", &m.AccountCode, opt)
	c.data("correlatorData", &m.CorrelatorData)
	c.extensions(&m.Extensions)
}

// PlayEvent reports that a message has started to play.
type PlayEvent struct{ VoiceEvent }

// The responses to the services that they are named after.
type (
	PlayMessageResponse   struct{ Acknowledgement }
	StopResponse          struct{ Acknowledgement }
	SuspendResponse       struct{ Acknowledgement }
	ResumeResponse        struct{ Acknowledgement }
	AssociateDataResponse struct{ Acknowledgement }
)

func (*PlayMessage) Name() string           { return "PlayMessage" }
func (*PlayMessageResponse) Name() string   { return "PlayMessageResponse" }
func (*RecordMessage) Name() string         { return "RecordMessage" }
func (*RecordMessageResponse) Name() string { return "RecordMessageResponse" }
func (*Stop) Name() string                  { return "Stop" }
func (*StopResponse) Name() string          { return "StopResponse" }
func (*Suspend) Name() string               { return "Suspend" }
func (*SuspendResponse) Name() string       { return "SuspendResponse" }
func (*Resume) Name() string                { return "Resume" }
func (*ResumeResponse) Name() string        { return "ResumeResponse" }
func (*AssociateData) Name() string         { return "AssociateData" }
func (*AssociateDataResponse) Name() string { return "AssociateDataResponse" }
func (*PlayEvent) Name() string             { return "PlayEvent" }
