package ivr

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Available says whether a DN can take a caller. A phone can answer while its contact centre is
// down, and the other way round: both are said.
type Available struct {
	OK        bool   `json:"ok"`
	Served    bool   `json:"served"`     // the cluster serves the switch
	InService bool   `json:"in_service"` // the DN is, as far as the cluster knows
	Agent     string `json:"agent"`      // what the agent says on its channel: ready, notready; empty: nothing
	Answers   string `json:"answers"`    // to SIP: yes, no, off: nobody asks; empty: the question was about a DN
	Why       string `json:"why"`        // not OK
}

// userOf is the user part of a SIP URI.
func userOf(name string) (user string, ok bool) {
	rest, sip := strings.CutPrefix(name, "sip:")
	if !sip {
		rest, sip = strings.CutPrefix(name, "sips:")
	}
	user, _, ok = strings.Cut(rest, "@")
	user, _, _ = strings.Cut(user, ";")
	return user, sip && ok
}

// available answers whether a DN can take a caller, with 200 if it can.
func (s *Server) available(w http.ResponseWriter, a *asked) {
	x := s.judge(a.v, a.dn)
	if a.sip != "" {
		s.ask(a, &x)
	}
	if x.OK {
		say(w, http.StatusOK, x)
		return
	}
	say(w, http.StatusServiceUnavailable, x)
}

// ask has a SIP URI say whether it is there.
func (s *Server) ask(a *asked, x *Available) {
	if s.d.Phones == nil {
		x.Answers = "off"
		return
	}
	x.Answers = "yes"
	if ok, why := s.d.Phones.Answers(a.r.Context(), a.who.Identity, a.sip); !ok {
		x.OK, x.Answers = false, "no"
		x.Why = strings.TrimPrefix(x.Why+"; "+fmt.Sprintf("%s cannot take a call: %s", a.sip, why), "; ")
	}
}

// judge says what the cluster knows of a DN.
func (s *Server) judge(v *fsm.State, d *fsm.Device) Available {
	now := s.serving(v)
	x := Available{Served: now.Node != "", InService: fsm.Routable(v, d)}
	x.OK = x.Served && x.InService
	if len(d.Agents) > 0 && d.Agents[0].Reported {
		x.Agent = wordOf(d.Agents[0].State)
	}
	var why []string
	if !x.Served {
		why = append(why, now.Why)
	}
	if !x.InService {
		why = append(why, outOfService(v, d))
	}
	x.Why = strings.Join(why, "; ")
	return x
}

// outOfService says why a DN is.
func outOfService(v *fsm.State, d *fsm.Device) string {
	site := v.SiteOf(d)
	switch {
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH && d.Service == fsmpb.ServiceState_SERVICE_OUT:
		return fmt.Sprintf("the switch reports that %s is out of service", d.Id)
	case site != "" && v.CutOff(site):
		return fmt.Sprintf("%s is at site %s, which is partitioned", d.Id, site)
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_REGISTER && site != "":
		return fmt.Sprintf("the node through which the phone of %s registered is not reachable", d.Id)
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_REGISTER:
		return fmt.Sprintf("no phone is registered for %s", d.Id)
	}
	return fmt.Sprintf("no agent or client is signed on to %s", d.Id)
}
