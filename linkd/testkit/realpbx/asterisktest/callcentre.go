package asterisktest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The public numbers of the call centre. The queues 7000, 7001 and 7003, and the phones, can be dialled too.
const (
	OverflowAtOnce      = "5559001" // from queue 7002 to 7001
	OverflowAfterPrompt = "5559002" // from queue 7002 to 7000
	OverflowToVoicemail = "5559003"
	UnstaffedQueue      = "5559004" // 7002, which key 1 leaves
	RefusingQueue       = "5559005" // 7004, and then voicemail
	Menu                = "5559006" // key 1 leads to 7000
	Closed              = "5559007" // an announcement
	Voicemail           = "5559008"
	Forwarded           = "5559009" // to Mobile
	FollowMe            = "5559010" // AbsentDN and Mobile ring
	RingGroup           = "5559011" // AbsentDN and 1020 ring
)

// The call centre's external parties, and the DNs that have a role.
const (
	Mobile       = "5550201"
	BusyNumber   = "5550202"
	SilentNumber = "5550203"
	AbsentDN     = "1016" // the only member of queue 7002
)

// CallCentre is the site for AddCallCentre. Callers use the endpoint "carrier".
func CallCentre() Site {
	s := Site{Trunks: []Trunk{{Endpoint: "carrier", Number: "carrier"}}}
	for _, number := range []string{Mobile, BusyNumber, SilentNumber} {
		s.Trunks = append(s.Trunks, Trunk{Endpoint: "trunk" + number, Number: number})
	}
	for i := range 24 {
		s.Stations = append(s.Stations, fmt.Sprint(1000+i))
	}
	return s
}

// res_cdrel_custom exists only in newer releases, and Asterisk starts without it.
const callCentreModules = "app_playback app_voicemail format_wav format_gsm codec_gsm func_strings func_cdr res_cdrel_custom cdr_custom cel_custom"

const callCentreDialplan = `[ext-apps](+)
exten => ` + OverflowAtOnce + `,1,Answer()
 same => n,Queue(7002,,,,2)
 same => n,Goto(7001,1)
exten => ` + OverflowAfterPrompt + `,1,Answer()
 same => n,Queue(7002,,,,2)
 same => n,Playback({prompt})
 same => n,Goto(7000,1)
exten => ` + OverflowToVoicemail + `,1,Answer()
 same => n,Queue(7002,,,,2)
 same => n,Goto(` + Voicemail + `,1)
exten => ` + UnstaffedQueue + `,1,Answer()
 same => n,Queue(7002,,,,40)
exten => ` + RefusingQueue + `,1,Queue(7004)
 same => n,Goto(` + Voicemail + `,1)
exten => ` + Menu + `,1,Goto(menu,s,1)
exten => ` + Closed + `,1,Answer()
 same => n,Playback({prompt})
 same => n,Hangup()
exten => ` + Voicemail + `,1,VoiceMail(100@default,s)
exten => ` + Forwarded + `,1,Dial(Local/` + Mobile + `@from-internal/n,20)
exten => ` + FollowMe + `,1,Dial(PJSIP/` + AbsentDN + `&Local/` + Mobile + `@from-internal/n,20)
exten => ` + RingGroup + `,1,Dial(PJSIP/` + AbsentDN + `&PJSIP/1020,20)
[menu]
exten => s,1,Answer()
 same => n,WaitExten(20)
exten => 1,1,Goto(ext-apps,7000,1)
[leave-queue]
exten => 1,1,Playback({prompt})
 same => n,Hangup()
`

// callCentreQueues has members of both kinds: Local channels, as FreePBX has them, and phones.
func callCentreQueues() string {
	var b strings.Builder
	b.WriteString("[general]\nautofill=yes\n[7000]\nstrategy=rrmemory\ntimeout=4\nretry=1\nringinuse=no\n")
	for dn := 1000; dn < 1008; dn++ {
		fmt.Fprintf(&b, "member => Local/%[1]d@from-queue/n,0,%[1]d,hint:%[1]d@ext-local\n", dn)
	}
	b.WriteString("[7001]\nstrategy=leastrecent\ntimeout=4\nretry=1\nringinuse=no\n")
	for dn := 1008; dn < 1016; dn++ {
		fmt.Fprintf(&b, "member => PJSIP/%[1]d,0,%[1]d\n", dn)
	}
	fmt.Fprintf(&b, "[7002]\ntimeout=4\nretry=1\nringinuse=yes\ncontext=leave-queue\nmember => PJSIP/%[1]s,0,%[1]s\n", AbsentDN)
	b.WriteString("[7003]\ntimeout=4\nretry=1\nringinuse=no\nmember => PJSIP/1018,0,1018\nmember => PJSIP/1019,0,1019\n[7004]\njoinempty=no\n")
	return b.String()
}

// AddCallCentre installs the public numbers, their queues and the logs that ReadLogs reads. The site
// must be CallCentre. It must be called before Start.
func (a *PBX) AddCallCentre() error {
	var load strings.Builder
	for m := range strings.FieldsSeq(callCentreModules) {
		fmt.Fprintf(&load, "load = %s.so\n", m)
	}
	existing := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(a.dir, name)) // NewSite wrote it
		return string(text)
	}
	files := logConfiguration()
	files["modules.conf"] = existing("modules.conf") + load.String()
	files["extensions.conf"] = existing("extensions.conf") + strings.ReplaceAll(callCentreDialplan, "{prompt}", a.Prompt())
	files["queues.conf"] = callCentreQueues()
	files["voicemail.conf"] = "[general]\nformat=wav\n[default]\n100 => 1,Mailbox\n"
	files["welcome.ulaw"] = string(ulawTone(PromptTone, time.Second))
	for name, text := range files {
		file := filepath.Join(a.dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
