package freeswitchtest

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/template"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

const (
	// Password is that of the event socket, which only 127.0.0.1 may use, and of all phones.
	Password = "secret"
	// Domain is the call centre's tenant.
	Domain = "centre.test"
	// Neighbour is a second tenant. Its phones have the numbers 1020 and 1021, as two of the first have.
	Neighbour = "neighbour.test"
	// NeighbourPrefix precedes an extension in the second tenant's public numbers.
	NeighbourPrefix = "5558"
)

const modules = `mod_logfile mod_cdr_csv mod_commands mod_dptools mod_hash mod_dialplan_xml mod_tone_stream mod_loopback mod_sofia
mod_conference mod_valet_parking mod_callcenter mod_event_socket`

//go:embed freeswitch.xml
var configuration string

// PBX is a FreeSWITCH with its phones. Queue 7000 has the agents at 1000 to 1007, 7001 those at 1008 to
// 1015, and 7002 the one at asterisk.AbsentDN.
type PBX struct {
	ESL string // address of its event socket
	// Phones has the call centre's phones by DN, the second tenant's as DN@domain, and the trunks by name.
	Phones map[string]*asterisktest.Phone

	program, dir string
	domains      map[*asterisktest.Phone]string // of the phones that register
	sip          [2]int                         // the ports of the phones' profile, and of the trunks'
	fail         func(string, ...any)
	cmd          *exec.Cmd
}

// New writes the configuration into dir, and makes the phones. A phone reports a wait that times out to
// fail, which does not return.
func New(program, dir string, fail func(format string, args ...any)) (*PBX, error) {
	f := &PBX{program: program, dir: dir, fail: fail, Phones: map[string]*asterisktest.Phone{}, domains: map[*asterisktest.Phone]string{}}
	esl, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer esl.Close()
	f.ESL = esl.Addr().String()
	sip := &f.sip
	for i := range sip {
		socket, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer socket.Close()
		sip[i] = socket.LocalAddr().(*net.UDPAddr).Port
	}
	site, gateways := asterisktest.CallCentre(), map[string]string{}
	users := map[string][]string{Domain: site.Stations, Neighbour: {"1020", "1021"}}
	for domain, numbers := range users {
		for _, dn := range numbers {
			p, err := asterisktest.NewPhone(dn, sip[0], fail)
			if err != nil {
				f.Close()
				return nil, err
			}
			f.Phones[strings.TrimSuffix(dn+"@"+domain, "@"+Domain)], f.domains[p] = p, domain
		}
	}
	for _, t := range site.Trunks {
		p, err := asterisktest.NewPhone(t.Number, sip[1], fail)
		if err != nil {
			f.Close()
			return nil, err
		}
		f.Phones[t.Number], gateways[t.Number] = p, p.Address()
	}
	var text bytes.Buffer
	err = template.Must(template.New("").Delims("[[", "]]").Parse(configuration)).Execute(&text, map[string]any{
		"Modules": strings.Fields(modules), "CDR": cdrTemplate(), "Password": Password,
		"ESL": esl.Addr().(*net.TCPAddr).Port, "Internal": sip[0], "External": sip[1], "Gateways": gateways,
		"Domain": Domain, "Neighbour": Neighbour, "NeighbourPrefix": NeighbourPrefix, "Users": users,
		"Queues":    map[string][]string{"7000": site.Stations[:8], "7001": site.Stations[8:16], "7002": {asterisktest.AbsentDN}},
		"RingGroup": asterisktest.RingGroup, "AbsentDN": asterisktest.AbsentDN, "MusicTone": asterisktest.MusicTone,
	})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "freeswitch.xml"), text.Bytes(), 0o600)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// onlyLoopback returns an error if there is any other interface, even one that is down.
func onlyLoopback(interfaces []net.Interface) error {
	for _, i := range interfaces {
		if i.Flags&net.FlagLoopback == 0 {
			return fmt.Errorf("start FreeSWITCH: the network has the interface %s; use a network namespace with only loopback, as make test-freeswitch does", i.Name)
		}
	}
	return nil
}

// Start starts FreeSWITCH, waits until it is ready, and registers the phones.
func (f *PBX) Start(ctx context.Context) error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	if err := onlyLoopback(interfaces); err != nil {
		return err
	}
	arguments := []string{"-nf", "-nc", "-nonat", "-nocal", "-np"}
	for kind := range strings.FieldsSeq("conf log db run temp scripts storage cache recordings certs htdocs grammar sounds") {
		arguments = append(arguments, "-"+kind, f.dir)
	}
	cmd := exec.Command(f.program, arguments...)
	if err := cmd.Start(); err != nil {
		return err
	}
	f.cmd = cmd
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		status, err := f.API("status")
		if strings.Contains(status, "is ready") {
			break
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("start %s: status %q, %v\n%s", f.program, status, err, f.Log())
		}
	}
	for p, domain := range f.domains {
		p.Register(domain, Password, 3600)
	}
	return nil
}

// AddPhone registers a further phone for one of the call centre's DNs.
func (f *PBX) AddPhone(dn string) (*asterisktest.Phone, error) {
	p, err := asterisktest.NewPhone(dn, f.sip[0], f.fail)
	if err == nil {
		f.Phones[p.Address()] = p
		p.Register(Domain, Password, 3600)
	}
	return p, err
}

// API runs a command on a connection of its own, and returns its output.
func (f *PBX) API(command string) (string, error) {
	s, err := Connect(f.ESL)
	if err != nil {
		return "", err
	}
	defer s.Close()
	return s.Ask("api " + command)
}

// DenyLoopback removes 127.0.0.1 from the event socket's ACL. API fails from then on.
func (f *PBX) DenyLoopback() error {
	file := filepath.Join(f.dir, "freeswitch.xml")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, bytes.Replace(text, []byte(`type="allow"`), []byte(`type="deny"`), 1), 0o600); err != nil {
		return err
	}
	_, err = f.API("reloadacl")
	return err
}

// Log returns the end of FreeSWITCH's log.
func (f *PBX) Log() string {
	text, _ := os.ReadFile(filepath.Join(f.dir, "freeswitch.log")) // it may not have begun one
	return string(text[max(0, len(text)-4000):])
}

// Kill ends the process without notice to the phones.
func (f *PBX) Kill() {
	if f.cmd != nil {
		_ = f.cmd.Process.Kill() // it may have exited
		_ = f.cmd.Wait()
		f.cmd = nil
	}
}

// Close ends the process and the phones.
func (f *PBX) Close() {
	f.Kill()
	for _, p := range f.Phones {
		p.Close()
	}
}
