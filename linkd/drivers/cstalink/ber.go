package cstalink

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// berVersions are the values of protocol_version for BER.
var berVersions = map[string]cstaber.Versions{
	"1": cstaber.Edition1, "2": cstaber.Edition2, "3": cstaber.Edition3, "4": cstaber.Edition4, "iso": cstaber.ISO18052,
}

var errAborted = errors.New("the switch aborted the association")

// checkEncoding reports a setting that does not suit the encoding.
func (s *Settings) checkEncoding() (field any, err error) {
	_, _, private := cstaber.PrivateElements(csta.RawXML(s.MonitorPrivate))
	switch ber := s.Encoding == relay.BER; {
	case !ber && s.Framing != "" && s.Framing != cstaber.FramingLength:
		return &s.Framing, errors.New(`framing has no effect on XML: set encoding = "ber"`)
	case !ber && (s.CallIDs == "two_bytes" || s.CallIDs == "four_hex"):
		return &s.CallIDs, fmt.Errorf(`call_ids = %q applies only to BER: set encoding = "ber", or call_ids = "decimal"`, s.CallIDs)
	case !ber && s.CrossReferences == "two_bytes":
		return &s.CrossReferences, errors.New(`cross_references has no effect on XML: set encoding = "ber"`)
	case !ber && s.EscapeReplies == "asker":
		return &s.EscapeReplies, errors.New(`escape_replies has no effect on XML: set encoding = "ber"`)
	case !ber && s.DeviceIDs != "" && s.DeviceIDs != "digits":
		return &s.DeviceIDs, errors.New(`device_ids has no effect on XML: set encoding = "ber"`)
	case !ber:
	case s.Association == "explicit":
		return &s.Association, errors.New(`BER always associates with ACSE and has no application sessions: remove association = "explicit"`)
	case s.ProtocolVersion != "" && berVersions[s.ProtocolVersion] == 0:
		return &s.ProtocolVersion, errors.New(`with BER, protocol_version is the edition of ECMA-285, "1" to "4", or "iso" for ISO/IEC 18052`)
	case s.MonitorPrivate != "" && !private:
		return &s.MonitorPrivate, errors.New(`with BER, monitor_private_data is <ber xmlns="urn:holdline:ber">HEX</ber>, where HEX is whole BER elements`)
	}
	return nil, nil
}

// readBERLogin reads a login file that holds one name and password.
func readBERLogin(file string) (cstaber.Login, error) {
	logins, err := cstaber.ReadLogins(file)
	if err != nil {
		return cstaber.Login{}, err
	}
	if len(logins) > 1 {
		return cstaber.Login{}, fmt.Errorf("login_file %s has %d logins: keep the one for this switch", file, len(logins))
	}
	return logins[0], nil
}

// readFrame reads and traces the next frame in the link's encoding. buf is reused.
func (c *Conn) readFrame(r *bufio.Reader, buf *[]byte) (f csta.Frame, now time.Time, err error) {
	if c.ber == nil {
		if f, err = csta.ReadFrame(r, *buf, 0); err != nil && !csta.IsNotXML(err) {
			return f, now, relay.ExplainFrame(err)
		}
		head := f.Header()
		*buf, now = f.Body[:0], time.Now()
		c.o.Trace.Heard(now, head[:], f.Body)
		if err != nil {
			f.Body = nil // so that it is not taken for BER
		}
		return f, now, nil
	}
	if *buf, err = c.ber.Framing.ReadFrame(r, *buf); err != nil {
		if errors.As(err, new(*cstaber.FrameError)) {
			c.bad("frame")
			c.abort()
		}
		return f, now, err
	}
	now = time.Now()
	c.o.Trace.Heard(now, *buf)
	f.InvokeID, f.Body = c.ber.Receive(*buf)
	return f, now, nil
}

// lastWrite bounds the write of an association's last message, which the sink's goroutine may wait for.
const lastWrite = 50 * time.Millisecond

// last sends the message that ends the association. The caller ends the connection with the reason.
func (c *Conn) last(m csta.Message) {
	frame, _ := c.ber.Append(nil, 0, m) // ACSE has no required values
	c.o.Trace.Said(frame)
	_ = c.nc.SetWriteDeadline(time.Now().Add(lastWrite))
	_, _ = c.nc.Write(frame)
}

func (c *Conn) abort() { c.last(new(cstaber.Abort)) }

// acse handles a message of the association, and reports whether m is one.
func (c *Conn) acse(m csta.Message) bool {
	switch m.(type) {
	case *cstaber.AssociateResponse, *cstaber.ReleaseResponse:
		select {
		case c.confirmed <- m:
		default:
			c.strange(m.Name())
		}
	case *cstaber.ReleaseRequest:
		c.last(new(cstaber.ReleaseResponse))
		c.End(errors.New("the switch released the association"))
	case *cstaber.Abort:
		c.End(errAborted)
	case *cstaber.AssociateRequest:
		c.abort()
		c.End(errors.New("the peer requested an association, as a client does; check the link's address"))
	default:
		return false
	}
	return true
}

// confirm sends a request of ACSE and waits for the response.
func (c *Conn) confirm(ctx context.Context, m csta.Message) (csta.Message, error) {
	if err := c.write(0, m); err != nil {
		return nil, err
	}
	select {
	case response := <-c.confirmed:
		return response, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-c.Done():
		select {
		case response := <-c.confirmed: // the switch closes after a rejection
			return response, nil
		default:
			return nil, c.Err()
		}
	}
}

// associateBER offers the version that the switches with this framing are known to use, unless one is set.
func (c *Conn) associateBER(ctx context.Context) error {
	usual := cstaber.Edition2
	if c.o.Framing == cstaber.FramingHiPath {
		usual = cstaber.ISO18052
	}
	login := c.o.BERLogin
	m, err := c.confirm(ctx, &cstaber.AssociateRequest{Versions: cmp.Or(berVersions[c.o.ProtocolVersion], usual), User: login.User, Password: login.Password})
	if err != nil {
		return err
	}
	response, ok := m.(*cstaber.AssociateResponse)
	switch {
	case !ok:
		return fmt.Errorf("ACSE association: %w: %s", ErrUnexpectedResponse, m.Name())
	case response.Result != cstaber.Accepted:
		return &rejectedError{response, login.User != "" && response.Result == cstaber.RejectedPermanent}
	case response.Versions.Select() == 0:
		c.abort()
		return errors.New("the switch selected CSTA Phase I or II, which Holdline does not support; configure it for Phase III")
	}
	return nil
}

// rejectedError is the switch's rejection of an association.
type rejectedError struct {
	response *cstaber.AssociateResponse
	denied   bool // a retry with the same login cannot succeed, and may lock the account
}

func (e *rejectedError) Error() string {
	return "the switch rejected the association: " + e.response.Reason() + "; check login_file and protocol_version"
}

func (e *rejectedError) Is(target error) bool {
	unexplained := e.response.Diagnostic == 0 || e.response.Diagnostic == cstaber.NoReason
	return e.denied && (target == driver.ErrDenied || unexplained && target == driver.ErrDeniedWithoutReason)
}

// release ends the association, and waits until the switch knows: the connection ends with a reset.
func (c *Conn) release() {
	ctx, cancel := context.WithTimeout(context.Background(), farewellTime)
	defer cancel()
	_, _ = c.confirm(ctx, new(cstaber.ReleaseRequest)) // the connection is over in any case
}

// associationError explains a failed association. A switch that speaks another encoding often
// stays silent or just closes the connection.
func (c *Conn) associationError(err error) error {
	if errors.As(err, new(*rejectedError)) {
		return err // the switch may have closed the connection first
	}
	err = c.Err()
	switch {
	case c.understood.Load() || errors.As(err, new(*csta.FrameError)) || errors.As(err, new(*cstaber.FrameError)):
		return err
	case c.ber != nil:
		return fmt.Errorf("%w; if the switch is up, check encoding and framing", err)
	}
	return fmt.Errorf(`%w; if the switch uses BER, set encoding = "ber"`, err)
}
