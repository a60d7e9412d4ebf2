package asterisktest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

// PBX is a real Asterisk, with phones of its own, on loopback.
type PBX struct {
	AMI    string            // address of its Manager Interface
	Phones map[string]*Phone // by their endpoints

	program string
	dir     string
	site    Site
	cmd     *exec.Cmd
}

// Who may log in to its Manager Interface.
const (
	User   = "cti"
	Secret = "secret"
)

// modules are what it needs for phones, queues and the Manager Interface, and no more: others
// would open ports.
const modules = `res_timing_timerfd res_sorcery_memory res_sorcery_config res_sorcery_astdb res_pjproject res_pjsip res_pjsip_session
res_pjsip_pubsub res_pjsip_sdp_rtp res_pjsip_caller_id res_pjsip_endpoint_identifier_user res_pjsip_refer res_pjsip_notify res_pjsip_rfc3326
res_pjsip_dtmf_info chan_pjsip res_rtp_asterisk res_musiconhold res_parking bridge_simple bridge_native_rtp bridge_softmix
bridge_holding bridge_builtin_features bridge_builtin_interval_features codec_ulaw codec_alaw format_pcm pbx_config app_dial app_queue
app_confbridge app_userevent app_directed_pickup func_channel func_callerid func_dialplan res_manager_devicestate app_stack app_agent_pool`

// NewSite is New for a site with aliases and several kinds of trunk.
func NewSite(program string, site Site, fail func(format string, args ...any)) (*PBX, error) {
	site.Queue = cmp.Or(site.Queue, "7000")
	dir, err := os.MkdirTemp("/tmp", "holdline-asterisk-") // short: it has a socket there
	if err != nil {
		return nil, err
	}
	a := &PBX{program: program, dir: dir, site: site, Phones: make(map[string]*Phone)}
	manager, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer manager.Close()
	a.AMI = manager.Addr().String()
	var ports [2]int // of chan_pjsip and chan_sip
	for i := range ports {
		socket, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer socket.Close()
		ports[i] = socket.LocalAddr().(*net.UDPAddr).Port
	}
	sip, chanSIP := ports[0], hasChanSIP(program)
	var endpoints, peers strings.Builder
	add := func(name, number, context string, legacy bool) {
		port := sip
		if legacy {
			port = ports[1]
		}
		p, e := NewPhone(name, port, fail)
		if err = cmp.Or(err, e); e != nil {
			return
		}
		if a.Phones[name], p.Number = p, number; legacy {
			peers.WriteString(sipPeer(p))
		} else {
			endpoints.WriteString(pjsipEndpoint(p, context))
		}
	}
	for _, dn := range site.Stations {
		if add(site.endpoint(dn), dn, "from-internal", false); site.Apps[dn] != "" {
			add(site.Apps[dn], dn, "from-internal", false)
		}
	}
	for _, t := range site.Trunks {
		add(t.Endpoint, t.Number, "from-trunk", t.ChanSIP && chanSIP)
	}
	if err != nil {
		return nil, err
	}
	var load strings.Builder
	for m := range strings.FieldsSeq(modules) {
		fmt.Fprintf(&load, "load = %s.so\n", m)
	}
	if peers.Len() > 0 {
		load.WriteString("load = res_crypto.so\nload = res_http_websocket.so\nload = chan_sip.so\n")
	}
	host, port, _ := net.SplitHostPort(a.AMI)
	for name, text := range map[string]string{
		"asterisk.conf": fmt.Sprintf("[directories]\nastetcdir => %[1]s\nastvarlibdir => %[1]s\nastdbdir => %[1]s\nastkeydir => %[1]s\nastspooldir => %[1]s\nastrundir => %[1]s\nastlogdir => %[1]s\n", dir) + installed(program),
		"modules.conf":  "[modules]\nautoload=no\n" + load.String(),
		"logger.conf":   "[general]\n[logfiles]\nmessages => notice,warning,error\nverbose => verbose(3)\n",
		"manager.conf": fmt.Sprintf(`[general]
enabled = yes
bindaddr = %s
port = %s
[cti]
secret = secret
writetimeout = 5000
read = system,call,agent,dialplan
write = system,call,agent,reporting,originate
eventfilter(action(exclude),name(Newexten)) =
[general](+)
timestampevents = yes
`, host, port),
		"pjsip.conf":       fmt.Sprintf("[transport]\ntype=transport\nprotocol=udp\nbind=127.0.0.1:%d\n%s", sip, endpoints.String()),
		"rtp.conf":         "[general]\nrtpstart=20000\nrtpend=29999\n",
		"sip.conf":         fmt.Sprintf("[general]\nudpbindaddr=127.0.0.1:%d\nsrvlookup=no\nallowguest=no\nwebsocket_enabled=no\n%s", ports[1], peers.String()),
		"extensions.conf":  site.dialplan(chanSIP),
		"queues.conf":      site.queues(site.Stations[:min(4, len(site.Stations))]),
		"agents.conf":      "[general]\n[2001]\n",
		"features.conf":    fmt.Sprintf("[general]\ntransferannouncesound=%[1]s/tone\nxfersound=%[1]s/tone\nxferfailsound=%[1]s/tone\n[featuremap]\natxfer => *5\n", dir), // it makes no transfer if it can't say so
		"indications.conf": "[general]\ncountry=us\n[us]\ndescription=US\nringcadence=2000,4000\ndial=350+440\nbusy=480+620/500,0/500\nring=440+480/2000,0/4000\ncongestion=480+620/250,0/250\n",
		"res_parking.conf": "[general]\n[default]\nparkext=700\nparkpos=701-720\ncontext=parkedcalls\n",
		"confbridge.conf":  "[general]\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	return a, os.WriteFile(filepath.Join(dir, "tone.ulaw"), bytes.Repeat([]byte{0xff}, 160), 0o644)
}

// installed returns the lines of asterisk.conf for an Asterisk that is not where it was built to be:
// ASTERISK_MODULES and ASTERISK_DATA name its directories, or its modules are beside its program.
func installed(program string) (lines string) {
	beside, _ := filepath.Glob(filepath.Join(filepath.Dir(program), "..", "lib", "asterisk", "modules"))
	if modules := cmp.Or(append([]string{os.Getenv("ASTERISK_MODULES")}, beside...)...); modules != "" {
		lines = "astmoddir => " + modules + "\n"
	}
	if data := os.Getenv("ASTERISK_DATA"); data != "" {
		lines += "astdatadir => " + data + "\n"
	}
	return lines
}

// Start starts it, and waits until it has booted.
func (a *PBX) Start(ctx context.Context) error {
	a.cmd = exec.Command(a.program, "-f", "-C", filepath.Join(a.dir, "asterisk.conf"))
	if err := a.cmd.Start(); err != nil {
		return err
	}
	for {
		c, err := a.Login(ctx)
		if err == nil {
			return c.Close()
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			log, _ := os.ReadFile(filepath.Join(a.dir, "messages"))
			return fmt.Errorf("start %s: %w\n%s", a.program, err, log)
		}
	}
}

// Login opens a connection of its own to the Manager Interface.
func (a *PBX) Login(ctx context.Context) (*ami.Client, error) {
	var d net.Dialer
	nc, err := d.DialContext(ctx, "tcp", a.AMI)
	if err != nil {
		return nil, err
	}
	c, err := ami.Open(ctx, nc, ami.Options{User: User, Secret: Secret, Classes: []string{"system", "call", "agent", "dialplan"}})
	if err != nil {
		nc.Close()
	}
	return c, err
}

// Station returns the phone of a DN.
func (a *PBX) Station(dn string) *Phone { return a.Phones[a.site.endpoint(dn)] }

// ReloadMembers rewrites the static members of queue 7000, and reloads app_queue.
func (a *PBX) ReloadMembers(ctx context.Context, members ...string) error {
	if err := os.WriteFile(filepath.Join(a.dir, "queues.conf"), []byte(a.site.queues(members)), 0o644); err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, a.program, "-C", filepath.Join(a.dir, "asterisk.conf"), "-rx", "module reload app_queue.so").CombinedOutput()
	if err != nil {
		return fmt.Errorf("reload app_queue: %w: %s", err, out)
	}
	return nil
}

// VerboseLog returns what Asterisk has logged at verbosity 3.
func (a *PBX) VerboseLog() (string, error) {
	text, err := os.ReadFile(filepath.Join(a.dir, "verbose"))
	return string(text), err
}

// Kill ends it without a word: phones don't notice.
func (a *PBX) Kill() {
	if a.cmd != nil {
		_ = a.cmd.Process.Kill()
		_ = a.cmd.Wait()
		a.cmd = nil
	}
}

// Close ends it and its phones.
func (a *PBX) Close() {
	a.Kill()
	for _, p := range a.Phones {
		p.Close()
	}
	os.RemoveAll(a.dir)
}
