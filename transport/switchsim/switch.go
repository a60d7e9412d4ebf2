package switchsim

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/eslface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// What a switch is asked to do, and what it says of itself.
type (
	Move  = model.Move
	Fault = host.Fault
)

// Switch is a simulated switch with its faces. Make one with New, let it live with Run.
type Switch struct {
	*host.Switch
	// CSTA is the face that speaks CSTA XML; without links nobody hears it.
	CSTA *cstaface.Face

	xsi *xsiface.Face // nil if Xsi isn't spoken
	ami *amiface.Face // nil if AMI isn't spoken
	esl *eslface.Face // nil without an event socket
	opt Options
}

// New makes a switch. Its listeners are already open; nothing moves before Run.
func New(opt Options) (*Switch, error) {
	if err := opt.setDefaults(); err != nil {
		return nil, err
	}
	s := &Switch{Switch: host.New(opt.Place, opt.Options), opt: opt}
	s.CSTA = cstaface.New(s.Switch, opt.CSTA) // first, because the others may take over its route points
	if len(opt.Xsi.XSPs) > 0 {
		s.xsi = xsiface.New(s.Switch, opt.Xsi)
		s.Add(s.xsi)
	}
	if len(opt.AMI.Ports) > 0 {
		s.ami = amiface.New(s.Switch, opt.AMI)
		s.Add(s.ami)
	}
	if len(opt.ESL.Ports) > 0 {
		s.esl = eslface.New(s.Switch, opt.ESL)
		s.Add(s.esl)
	}
	s.Add(s.CSTA)
	return s, nil
}

// Run lets the switch live until ctx ends or Close is called, and closes everything that it was given. It returns once
// nothing of it is left, with an error only if the HTTP server failed.
func (s *Switch) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	server := &http.Server{Handler: s.Handler(), ReadHeaderTimeout: 10 * time.Second}
	failed := make(chan error, 1)
	if s.opt.Control == nil {
		failed <- http.ErrServerClosed
	} else {
		go func() {
			failed <- server.Serve(s.opt.Control)
			cancel()
		}()
	}
	s.Switch.Run(ctx)
	// Requests in progress may end, but not for long.
	end, stop := context.WithTimeout(context.Background(), time.Second)
	defer stop()
	if server.Shutdown(end) != nil {
		server.Close()
	}
	if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Truth is everything that is so at the switch at one moment. The call IDs are the model's; Names gives what the links
// call them when calls are renamed.
type Truth struct {
	model.Truth
	Rename host.Rename `json:"rename"`
	// HidesCallers: nobody is told who calls from outside, see model.Habits.
	HidesCallers bool `json:"hides_callers,omitempty"`
	// Names maps a call ID to its names on the links, first link first; left out when nothing is renamed.
	Names map[string][]string `json:"names,omitempty"`
}

// Truth returns what is so at the switch now.
func (s *Switch) Truth() Truth {
	var t Truth
	s.Locked(func() {
		t = Truth{Truth: s.Model.Truth(), Rename: s.CSTA.Rename(), HidesCallers: s.Model.Habits.HideCallers}
		if t.Rename == host.RenameOff && s.opt.CSTA.Numbering == cstaface.NumberingModel {
			return
		}
		t.Names = make(map[string][]string, len(t.Calls))
		for _, c := range s.Model.Calls.All() {
			t.Names[c.ID.String()] = s.CSTA.Names(c.ID)
		}
	})
	return t
}

// Xsi returns what is so now as Xsi speaks of it; the switch must speak it.
func (s *Switch) Xsi() xsiface.Truth { return s.xsi.Truth() }

// AMI returns what is so now as Asterisk's channels have it; the switch must speak AMI.
func (s *Switch) AMI() amiface.Truth { return s.ami.Truth() }

// ESL returns the connections that FreeSWITCH's channels show; the switch must have an event socket.
func (s *Switch) ESL() eslface.Truth { return s.esl.Truth() }
