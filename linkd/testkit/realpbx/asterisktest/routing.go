package asterisktest

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The tones of the prompt and of the music on hold, in Hz.
const (
	PromptTone = 1500
	MusicTone  = 1900
)

const routingModules = "app_playback app_read app_playtones app_senddtmf app_chanspy app_mixmonitor format_wav func_logic func_cdr func_strings res_pjsip_header_funcs"

// routePoints are 6000, which waits 10 s for a router, and 6001, which waits 2 s. Both default to
// phone 1000. Phones that are called as 2xxx show the variable TICKET as the caller's name.
const routePoints = `#include holdline.conf
[ext-apps](+)
exten => 6000,1,Set(LANGUAGE_CHOICE=de)
 same => n,Gosub(holdline-route,s,1(6000,10))
 same => n,Goto(ext-local,1000,1)
exten => 6001,1,Gosub(holdline-route,s,1(6001,2))
 same => n,Goto(ext-local,1000,1)
exten => _2XXX,1,Set(CALLERID(name)=${TICKET})
 same => n,Goto(ext-local,1${EXTEN:1},1)
`

// AddRouting installs Holdline's dialplan, two route points, a prompt and music, and takes the
// system permission from the AMI user. It must be called before Start.
func (a *PBX) AddRouting(dialplan []byte) error {
	var load strings.Builder
	for m := range strings.FieldsSeq(routingModules) {
		fmt.Fprintf(&load, "load = %s.so\n", m)
	}
	if err := os.Mkdir(filepath.Join(a.dir, "music"), 0o755); err != nil {
		return err
	}
	for name, more := range map[string]string{
		"holdline.conf": string(dialplan), "extensions.conf": routePoints, "modules.conf": load.String(),
		"musiconhold.conf": "[default]\nmode=files\ndirectory=" + filepath.Join(a.dir, "music") + "\n", "manager.conf": "",
		"welcome.ulaw": string(ulawTone(PromptTone, time.Second)), "music/tone.ulaw": string(ulawTone(MusicTone, 5*time.Second)),
	} {
		text, _ := os.ReadFile(filepath.Join(a.dir, name)) // most are new
		if err := os.WriteFile(filepath.Join(a.dir, name), []byte(strings.Replace(string(text), "write = system,", "write = ", 1)+more), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Deny takes a write permission other than call from the AMI user, from the next Start on.
func (a *PBX) Deny(permission string) error {
	file := filepath.Join(a.dir, "manager.conf")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	head, write, _ := strings.Cut(string(text), "write = ")
	return os.WriteFile(file, []byte(head+"write = "+strings.Replace(write, ","+permission, "", 1)), 0o644)
}

// Prompt is the file of a prompt of one second, without its extension.
func (a *PBX) Prompt() string { return filepath.Join(a.dir, "welcome") }

// Recording reads the audio of a recording.
func (a *PBX) Recording(name string) (samples []int16, err error) {
	const header = 44 // bytes of a WAV file
	data, err := os.ReadFile(filepath.Join(a.dir, "monitor", name+".wav"))
	for data = data[min(header, len(data)):]; len(data) >= 2; data = data[2:] {
		samples = append(samples, int16(binary.LittleEndian.Uint16(data)))
	}
	return samples, err
}

// Warnings returns what Asterisk has logged at notice level and above.
func (a *PBX) Warnings() string {
	text, _ := os.ReadFile(filepath.Join(a.dir, "messages")) // empty if it has logged nothing
	return string(text)
}
