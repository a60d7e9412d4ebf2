package cstaserver

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Check reports a setting that does not suit the encoding, and a pointer to it.
func (o *Options) Check() (field any, err error) {
	needsBER := func(name string) error { return fmt.Errorf(`%s has no effect on XML: set encoding = "ber"`, name) }
	switch {
	case o.Encoding == relay.BER:
	case o.Framing != "" && o.Framing != cstaber.FramingLength:
		return &o.Framing, needsBER("framing")
	case o.DeviceIDs == "number":
		return &o.DeviceIDs, needsBER("device_ids")
	case o.LoginFile != "":
		return &o.LoginFile, needsBER("login_file")
	}
	return nil, nil
}

// CheckFiles reports a file of this node that cannot be used, and a pointer to its setting.
func (o *Options) CheckFiles() (field any, err error) {
	if o.LoginFile != "" {
		_, err = cstaber.ReadLogins(o.LoginFile)
	}
	return &o.LoginFile, err
}

// malformed is a BER message that could not be read.
type malformed struct{ message []byte }

func (r *reader) readBER(from *bufio.Reader) (_ any, err error) {
	if r.body, err = r.ber.Framing.ReadFrame(from, r.body); err != nil {
		if errors.As(err, new(*cstaber.FrameError)) {
			r.k.Bad("not BER", err)
			return nil, fmt.Errorf("%w: %w", clients.ErrBad, err)
		}
		return nil, r.failure(err)
	}
	r.k.Trace.Heard(time.Now(), r.body)
	invoke, message := r.ber.Receive(r.body)
	m, _, err := r.decoder.Decode(message)
	if err != nil {
		r.k.Bad("malformed BER", err)
		return malformed{bytes.Clone(message)}, nil
	}
	return r.received(inbound{invoke: invoke, msg: m, body: bytes.Clone(message)}), nil
}

// acse handles what a BER client sends apart from the services of an association, and reports
// whether the message was such.
func (c *conn) acse(message any) bool {
	in, readable := message.(inbound)
	request, requests := in.msg.(*cstaber.AssociateRequest)
	switch {
	case c.released:
	case requests && !c.associated:
		c.associate(request)
	case !c.associated:
		c.abort(errors.New("the client did not start with an ACSE association request"))
	case !readable:
		var goesOn bool
		if c.Out, goesOn = c.ber.AppendRefusal(c.Out, message.(malformed).message); !goesOn {
			c.leave(clients.ErrBad)
		}
	default:
		switch in.msg.(type) {
		case *cstaber.ReleaseRequest:
			c.release()
		case *cstaber.Abort:
			c.leave(clients.ErrGone)
		case *cstaber.AssociateRequest, *cstaber.AssociateResponse, *cstaber.ReleaseResponse:
			c.abort(fmt.Errorf("the client sent %s within an association", in.msg.Name()))
		default:
			return false
		}
	}
	return true
}

func (c *conn) abort(err error) {
	c.Bad("association", err)
	c.End(fmt.Errorf("%w: %w", clients.ErrBad, err)) // Goodbye sends the abort
}

// leave ends the connection after the association's last message.
func (c *conn) leave(why error) {
	c.released = true
	c.End(why)
}

// associate responds to AARQ. The status follows, as on a switch.
func (c *conn) associate(m *cstaber.AssociateRequest) {
	response := &cstaber.AssociateResponse{Versions: m.Versions.Select(), OldForm: m.OldForm}
	reject := func(result, diagnostic int, why error) {
		response.Result, response.Diagnostic = result, diagnostic
		c.sendAlone(0, response)
		c.leave(why)
	}
	if response.Versions == 0 {
		c.Bad("association", errors.New("the client offers only CSTA Phase I or II; configure it for Phase III"))
		reject(cstaber.RejectedPermanent, cstaber.ContextNotSupported, clients.ErrBad)
		return
	}
	if c.o.LoginFile != "" {
		logins, err := cstaber.ReadLogins(c.o.LoginFile) // each time, so that a change needs no restart
		if err != nil {
			c.Bad("login file", err)
			reject(cstaber.RejectedTransient, cstaber.NoReason, clients.ErrOffline)
			return
		}
		if !slices.ContainsFunc(logins, cstaber.Login{User: m.User, Password: m.Password}.Equal) {
			diagnostic := cstaber.AuthenticationFailure
			if m.User == "" {
				diagnostic = cstaber.AuthenticationRequired
			}
			c.Bad("login", errors.New("the client's name and password are not in login_file"))
			reject(cstaber.RejectedPermanent, diagnostic, clients.ErrStranger)
			return
		}
	}
	if m.User != "" {
		c.Introduce(m.User[:min(len(m.User), maxName)], "")
	}
	if err := c.Admit(); err != nil {
		if errorCode(err).Category == csta.ErrorSystemResource {
			reject(cstaber.RejectedTransient, cstaber.NoReason, clients.ErrOffline)
		} else {
			reject(cstaber.RejectedPermanent, cstaber.AuthenticationFailure, clients.ErrStranger)
		}
		return
	}
	c.associated, c.begun = true, true
	c.sendAlone(0, response)
	c.Hold(c.introduce)
}

// release ends the client's session with its monitors, and then confirms.
func (c *conn) release() {
	c.released = true
	confirm := func() { c.sendAlone(0, new(cstaber.ReleaseResponse)) }
	if c.Session.ID != 0 {
		c.Session.Stop(confirm)
		return
	}
	confirm()
	c.End(clients.ErrStopped)
}

// convertible refuses a request that the switch's encoding cannot carry.
func (c *conn) convertible(in inbound, template []byte, q *fsmpb.Relay) *csta.ErrorCode {
	var to relay.Writer
	if c.switchOption("csta_encoding") == relay.BER {
		to.BER = new(cstaber.Endpoint)
	}
	if (to.BER != nil) == cstaber.Is(in.body) {
		return nil
	}
	_, err := to.Append(nil, 1, "", template, &relay.Values{Edition: csta.Ed6, IDs: q.Calls, Monitor: "1", Route: "1", Registration: "1"})
	switch {
	case err == nil:
		return nil
	case errors.Is(err, cstaber.ErrNotCarried):
		return refuse(csta.ErrorOperation, csta.OpServiceNotSupported)
	}
	return refuse(csta.ErrorOperation, csta.OpInvalidParameterValue)
}

// ownServiceRef makes a serviceCrossRefID that the switch is unlikely to use too. In BER it takes four bytes.
func (c *conn) ownServiceRef() string {
	ref := "holdline-" + c.mint()
	if c.ber != nil {
		return decimal(0xf0000000 | c.minted&0xfffffff)
	}
	return ref
}
