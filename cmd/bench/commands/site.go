package commands

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/scale"
	"github.com/holdline/holdline/cmd/bench/traffic/centre"
)

// The files in Options.Dir that pass from one path to another.
const backupFile, importFile = "centre.backup", "dns.csv"

const switches = 12

// site is the node under test, with what its paths refer to.
type site struct {
	Options
	size    Size
	centre  *scale.Centre // nil until a stage needs it
	traffic *scale.Result // of the centre, before its first path
	cluster *holdline.Cluster
	node    *holdline.Node
	closers []func()

	token                       string // of an application with every right
	dn, call, id, ended, cursor string // see expand
	rounds                      int    // so far, of all paths

	counted       time.Duration // the CPU time of the node's process that belongs to no further path
	stillStarting bool          // the node's present work belongs to the next path
}

// expand fills in a text's placeholders.
func (s *site) expand(text string) string {
	address := ""
	if s.centre != nil {
		address = s.centre.SwitchAddress()
	}
	return strings.NewReplacer(
		"{dn}", s.dn, // of the first switch, and in a live call
		"{call}", s.call, // that call, for linkctl
		"{id}", s.id, // that call, for applications
		"{ended}", s.ended, // the newest ended call
		"{cursor}", s.cursor, // of an archive
		"{switch}", address, // of the first switch
		"{round}", strconv.Itoa(s.rounds),
		"{name}", "name"+strconv.Itoa(s.rounds), // new in each round
	).Replace(text)
}

// enter sets up a stage's node.
func (s *site) enter(ctx context.Context, next stage) error {
	switch {
	case next == afterRestore || next == afterImport:
		return s.startNewNode(ctx, next)
	case s.centre == nil:
		return s.startCentre(ctx)
	}
	return nil
}

func (s *site) close() {
	for _, end := range s.closers {
		end()
	}
}

func (s *site) use(c *holdline.Cluster) { s.cluster, s.node, s.stillStarting = c, c.Nodes[0], false }

func (s *site) startCentre(ctx context.Context) (err error) {
	o := scale.Options{Linkd: s.Linkd, Dir: filepath.Join(s.Dir, "centre"), Profiles: s.Profiles, Say: s.Say}
	size := scale.Size{Switches: switches, Agents: s.size.Agents, Rate: s.size.Rate, Name: s.size.Name, Steady: s.Traffic}
	if s.centre, err = scale.StartCentre(ctx, o, size, s.size.Ended/switches); err != nil {
		return err
	}
	s.closers = append(s.closers, s.centre.Close)
	s.use(s.centre.Cluster())
	added, err := linkctl("client add --token --switches * --may monitor,control,record,listen,delegate,archive bench").run(ctx, s)
	if err != nil {
		return err
	}
	s.token = string(bytes.TrimSpace(added.output))
	// The report indexes count in the node's memory, and only first-queues measures cold ones.
	if _, err := get("/v1/queues").run(ctx, s); err != nil {
		return err
	}
	traffic, err := s.centre.RunTraffic(ctx)
	if err != nil {
		return err
	}
	s.traffic = &traffic
	return s.findSubjects(ctx)
}

// findSubjects chooses the DN and the calls that the paths ask for.
func (s *site) findSubjects(ctx context.Context) error {
	type calls struct {
		Calls []struct {
			ID      json.Number
			Parties []struct{ Device string }
		}
	}
	var live, public, ended calls
	var archive struct{ Cursor string }
	read := func(a action, into any) error {
		o, err := a.run(ctx, s)
		if err != nil {
			return err
		}
		return json.Unmarshal(o.output, into)
	}
	if err := read(linkctl("--json calls --switch pbx0 --state connected --limit 1"), &live); err != nil {
		return err
	}
	for _, c := range live.Calls {
		for _, p := range c.Parties {
			if !strings.HasPrefix(p.Device, "+") {
				s.call, s.dn = c.ID.String(), p.Device
			}
		}
	}
	err := errors.Join(
		read(get("/v1/calls?switch=pbx0&dn={dn}"), &public),
		read(linkctl("--json calls history --switch pbx0 --limit 1"), &ended),
		read(get("/v1/archive/records?switch=pbx0"), &archive),
	)
	if err != nil {
		return err
	}
	if len(public.Calls) == 0 || len(ended.Calls) == 0 {
		return errors.New("the first switch lacks a live or an ended call")
	}
	s.id, s.ended, s.cursor = public.Calls[0].ID.String(), ended.Calls[0].ID.String(), archive.Cursor
	return nil
}

// startNewNode replaces the node by one that has a switch without DNs. No switch accepts its links, so that
// no resync counts as part of a restore.
func (s *site) startNewNode(ctx context.Context, next stage) error {
	if s.centre != nil {
		s.centre.Fail()
	}
	if s.cluster != nil {
		s.cluster.Close()
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	sw := centre.Start(l, centre.Options{Agents: 10, Rate: 1})
	sw.RefuseLinks()
	s.closers = append(s.closers, sw.Close)
	c, err := holdline.Start(ctx, holdline.Options{
		Linkd: s.Linkd, Dir: filepath.Join(s.Dir, fmt.Sprint("new", next)), Hosts: hosts.Loopback(1), Profile: s.Profiles != "",
		Settings: func(*holdline.Node) string {
			return fmt.Sprintf("switch \"pbx0\" {\n  edition = 6\n  link \"link0\" {\n    address = %q\n  }\n}\n", sw.Address())
		},
	})
	if err != nil {
		return err
	}
	s.closers = append(s.closers, c.Close)
	s.use(c)
	s.dn = centre.Number(0)
	return os.WriteFile(filepath.Join(s.Dir, importFile), importRows(s.size.Rows), 0o600)
}

// importRows returns a CSV file of DNs that each have a name and an alias, so that no range can hold them.
func importRows(n int) []byte {
	file := []byte("id,display_name,aliases\n")
	for i := range n {
		file = fmt.Appendf(file, "%s,Agent %d,+4930%[1]s\n", centre.Number(i), i)
	}
	return file
}
