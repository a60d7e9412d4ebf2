package asterisktest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Site describes a PBX in the style of FreePBX: extensions are dialled in a subroutine, queue members
// are Local channels with hints, and outbound routes replace the caller ID.
type Site struct {
	// Stations are the DNs of the phones. The first four are the members of queue 7000.
	Stations []string
	// Endpoints names the endpoint of each station whose endpoint is not its DN.
	Endpoints map[string]string
	// Apps names a second endpoint for some stations. It rings with the phone.
	Apps map[string]string
	// Queue is Asterisk's name for queue 7000; empty: "7000".
	Queue  string
	Trunks []Trunk
}

// Trunk is an endpoint with one external party behind it.
type Trunk struct {
	Endpoint, Number string
	ChanSIP          bool // served by chan_sip if the Asterisk has it
}

func (s *Site) endpoint(station string) string {
	if name := s.Endpoints[station]; name != "" {
		return name
	}
	return station
}

// hasChanSIP reports whether an Asterisk has chan_sip, which release 21 removed.
func hasChanSIP(program string) bool {
	return slices.ContainsFunc([]string{"lib*", "lib/*"}, func(lib string) bool {
		found, _ := filepath.Glob(filepath.Join(filepath.Dir(program), "..", lib, "asterisk", "modules", "chan_sip.so"))
		return len(found) > 0
	})
}

// commonDialplan has the contexts that do not depend on the phones. *97 stands for voicemail.
const commonDialplan = `[from-trunk]
include => ext-local
include => ext-apps
[from-internal]
include => ext-local
include => ext-apps
include => outbound-allroutes
include => parkedcalls
exten => _*8.,1,Pickup(${EXTEN:2}@ext-local&${EXTEN:2}@PICKUPMARK)
exten => *60,1,AgentLogin(2001,s)
exten => *97,1,Answer()
 same => n,Wait(600)
[from-queue]
exten => _X.,1,Goto(ext-local,${EXTEN},1)
[agents]
exten => _X.,1,AgentRequest(${EXTEN})
[dial-one]
exten => s,1,Set(__PICKUPMARK=${ARG2})
 same => n,Dial(${ARG1},20,tT)
 same => n,Return()
[dialout-trunk]
exten => s,1,Set(CALLERID(num)=5550000)
 same => n,Dial(${ARG1},20,T)
 same => n,Return()
[ext-apps]
exten => _8XXX,1,ConfBridge(${EXTEN})
exten => _7XXX,1,Answer()
 same => n,Queue(${EXTEN},tT,,,40)
`

func (s *Site) dialplan(chanSIP bool) string {
	var b strings.Builder
	b.WriteString(commonDialplan)
	fmt.Fprintf(&b, "exten => 7000,1,Answer()\n same => n,Queue(%s,tT,,,40)\n[ext-local]\n", s.Queue)
	for _, dn := range s.Stations {
		dial := "PJSIP/" + s.endpoint(dn)
		if app := s.Apps[dn]; app != "" {
			dial += "&PJSIP/" + app
		}
		fmt.Fprintf(&b, "exten => %[1]s,hint,%[2]s\nexten => %[1]s,1,Gosub(dial-one,s,1(%[2]s,%[1]s))\n", dn, dial)
	}
	b.WriteString("[outbound-allroutes]\n")
	for _, t := range s.Trunks {
		dial := "PJSIP/${EXTEN}@" + t.Endpoint
		if t.ChanSIP && chanSIP {
			dial = "SIP/" + t.Endpoint + "/${EXTEN}"
		}
		fmt.Fprintf(&b, "exten => %s,1,Gosub(dialout-trunk,s,1(%s))\n", t.Number, dial)
	}
	return b.String()
}

// queues is queues.conf with static members in queue 7000. 7001 has none, and 7002 has the agent that
// logs in with *60.
func (s *Site) queues(members []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[general]\n[7001]\n[7002]\nmember => Local/2001@agents,0,Pool,Agent:2001\n[%s]\nstrategy=rrmemory\ntimeout=6\nretry=1\nringinuse=no\n", s.Queue)
	for _, dn := range members {
		fmt.Fprintf(&b, "member => Local/%[1]s@from-queue/n,0,%[1]s,hint:%[1]s@ext-local\n", dn)
	}
	return b.String()
}

func pjsipEndpoint(p *Phone, context string) string {
	text := fmt.Sprintf("[%[1]s]\ntype=endpoint\ncontext=%[2]s\ndisallow=all\nallow=ulaw\naors=%[1]s\ndirect_media=no\ndtmf_mode=info\ntrust_id_inbound=yes\n", p.name, context)
	if context == "from-internal" {
		text += fmt.Sprintf("callerid=Phone %[1]s <%[1]s>\n", p.Number)
	}
	return text + fmt.Sprintf("[%[1]s]\ntype=aor\ncontact=sip:%[1]s@127.0.0.1:%[2]d\n", p.name, p.port)
}

func sipPeer(p *Phone) string {
	return fmt.Sprintf("[%s]\ntype=friend\nhost=127.0.0.1\nport=%d\ncontext=from-trunk\ntrustrpid=yes\ndirectmedia=no\ndisallow=all\nallow=ulaw\n", p.name, p.port)
}
