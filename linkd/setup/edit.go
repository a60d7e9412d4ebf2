package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// Changes are the flags of linkd edit.
type Changes struct {
	File     string // empty: the service's
	Listener string // kind of the listener to add
	Switch   string // of that listener; empty: the file's only one
	Port     int    // of that listener; 0: the kind's usual one
	Peer     string // ID=HOST[:PORT], another node's new address
	NewPeers string // ID=HOST[:PORT] of each further voter
	Proxy    string // IP addresses of proxies that the CSTA and Cisco listeners are to accept

	PBXs      string // that a SIP listener trusts; empty: Registrar, or else the hosts of the switch's links
	Registrar string // IP:PORT to which a SIP listener proxies registrations

	RemoveSwitch string // name of the switch to remove
	AddSwitch    string // name of the switch to add, which Seed describes
	Password     string // name of the switch whose password is replaced with Seed's
	Yes          bool   // skips confirmations
	Seed
}

func (o Changes) check() error {
	tasks := without([]string{cmp.Or(o.AddSwitch, o.Listener), o.RemoveSwitch, o.Password, o.Peer, o.NewPeers, o.Proxy}, "")
	unused := o.Seed
	if o.Password != "" {
		unused.User, unused.PasswordFile, unused.LoginFile = "", "", ""
	}
	switch {
	case len(tasks) != 1:
		return invalid("specify either --add-listener, --add-proxy, --add-switch, --remove-switch, --set-password, --add-peer or --move-peer")
	case o.Listener != sip && o.PBXs+o.Registrar != "":
		return invalid("--pbxs and --registrar apply only with --add-listener sip")
	case o.Listener == "" && (o.Switch != "" || o.Port != 0):
		return invalid("--switch and --port apply only with --add-listener")
	case o.AddSwitch == "" && !reflect.ValueOf(unused).IsZero():
		return invalid("the flags that describe a switch apply only with --add-switch")
	case o.AddSwitch == "":
		return nil
	case !isSiteName(o.AddSwitch):
		return invalid("--add-switch is %q: a name has letters, digits, '.', '_' and '-'", o.AddSwitch)
	case o.Switch != "":
		return invalid("with --add-switch, the listener serves the new switch: omit --switch")
	case o.Asterisk+o.FreeSWITCH+o.CSTA+o.BroadWorks == "":
		return invalid("--add-switch needs --asterisk, --freeswitch, --csta or --broadworks")
	}
	return nil
}

// editor is one execution of linkd edit. It writes nothing before commit.
type editor struct {
	*run
	changes Changes
	node    *api.Client
	path    string
	file    *config.Config // as it is on disk

	before, text []byte
	credentials  []file
}

// Edit changes a node's files, and has the node reload them. It keeps the comments, and saves the previous
// text. If the node rejects the result, the files are restored.
func Edit(ctx context.Context, o Changes, sys *System) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	e := &editor{run: &run{Seed: o.Seed, sys: sys}, changes: o}
	if err := e.open(); err != nil {
		return err
	}
	defer e.node.Close()
	switch {
	case o.AddSwitch+o.Password != "" && e.file.IsEdge():
		return invalid("an edge opens no links: run this on the voters, and give the edge a listener with --add-listener and --switch")
	case o.AddSwitch != "":
		err = e.addSwitch(ctx)
	case o.RemoveSwitch != "":
		err = e.removeSwitch(ctx)
	case o.Password != "":
		err = e.setPassword(ctx)
	default:
		err = e.editText(ctx)
	}
	if err != nil {
		return err
	}
	if o.Listener != "" {
		e.printListeners(ctx)
	}
	if len(e.file.Cluster.Peers) > 1 && !e.file.IsEdge() && o.Peer == "" {
		e.printf("Every voter needs this command.\n")
	}
	return nil
}

func (e *editor) open() (err error) {
	e.path, err = e.sys.filePath(e.changes.File)
	if err != nil {
		return err
	}
	e.before, err = textfile.Read(e.path)
	if err != nil {
		return err
	}
	e.text = e.before
	e.file, err = config.Parse(e.path, e.text)
	if err != nil {
		return err
	}
	e.node, err = e.sys.connect(e.file)
	return err
}

// editText moves a peer, or adds peers, a proxy or a listener.
func (e *editor) editText(ctx context.Context) (err error) {
	switch {
	case e.changes.Peer != "":
		e.text, err = movePeer(e.text, e.file, e.changes.Peer)
	case e.changes.NewPeers != "":
		e.text, err = addPeers(e.text, e.file, e.changes.NewPeers)
	case e.changes.Proxy != "":
		err = e.addProxy()
	default:
		err = e.addListener(ctx, e.changes.Switch)
	}
	if err != nil {
		return err
	}
	return e.commit(ctx)
}

func (e *editor) isInteractive() bool { return e.sys.Terminal != nil && !e.changes.Yes }

// proceed returns errCancelled if the user at a terminal declines.
func (e *editor) proceed(ctx context.Context, prompt string) error {
	if !e.isInteractive() {
		return nil
	}
	yes, err := e.confirm(ctx, prompt, "n")
	if err != nil || yes {
		return err
	}
	return errCancelled
}

// commit writes the files, and has the node reload them.
func (e *editor) commit(ctx context.Context) error {
	files, err := e.changedFiles()
	if err != nil {
		return err
	}
	written := &replacement{model: cmp.Or(e.file.Cluster.SecretFile, e.path)}
	if !exists(written.model) {
		written.model = e.path
	}
	for _, f := range files {
		if err := written.write(f); err != nil {
			return errors.Join(err, written.undo())
		}
	}
	r, err := e.node.Reload(ctx, &apipb.ReloadRequest{File: e.path})
	if len(r.GetErrors()) > 0 {
		return errors.Join(rejection(r.Errors), written.undo())
	}
	if len(files) == 0 {
		e.printf("%s already has that. Nothing was changed.\n", e.path)
	}
	e.printFiles(files)
	if err != nil {
		e.printf("The node has not reloaded (%v). The change takes effect when it starts:\n  %s\n", asNotRunning(err), e.restart(e.path, e.path+".log"))
		return nil
	}
	if e.changes.AddSwitch != "" {
		r.Ineffective = nil // the cluster gets the switch next
	}
	e.sys.printReload(e.file.Node.ID, r)
	return nil
}

// changedFiles validates the new text, and returns the files in the order of writing.
func (e *editor) changedFiles() ([]file, error) {
	if bytes.Equal(e.text, e.before) {
		return e.credentials, nil
	}
	text := hclwrite.Format(e.text)
	c, err := config.Parse(e.path, text)
	if err != nil {
		return nil, withoutPositions(err)
	}
	e.file = c
	previous, err := os.ReadFile(e.path) // in its own encoding
	return append(e.credentials, file{e.path + ".old", previous}, file{e.path, text}), err
}

// parsePeer reads ID[=HOST[:PORT]] for another node than c's. What is omitted stays as it is in c.
func parsePeer(text string, c *config.Config) (config.Peer, error) {
	id, address, moved := strings.Cut(text, "=")
	i := slices.IndexFunc(c.Cluster.Peers, func(p config.Peer) bool { return p.ID == id })
	switch {
	case i < 0:
		return config.Peer{}, invalid("the file has no peer %q: linkctl members lists the nodes", id)
	case id == c.Node.ID:
		return config.Peer{}, invalid("this is the file of %s itself: use another node's", id)
	case !moved:
		return c.Cluster.Peers[i], nil
	}
	host, port, err := parseAddress(address)
	if err != nil {
		return config.Peer{}, err
	}
	_, old := splitAddress(c.Cluster.Peers[i].Address)
	return config.Peer{ID: id, Address: joinAddress(host, cmp.Or(port, old))}, nil
}

func movePeer(text []byte, c *config.Config, flag string) ([]byte, error) {
	if !strings.Contains(flag, "=") {
		return nil, invalid("--move-peer needs an ID and an address, as in n2=10.0.0.9")
	}
	peer, err := parsePeer(flag, c)
	if err != nil || slices.Contains(c.Cluster.Peers, peer) {
		return text, err
	}
	parsed, diags := hclwrite.ParseConfig(text, fileName, hcl.InitialPos)
	if diags.HasErrors() {
		return nil, diags
	}
	cluster := parsed.Body().FirstMatchingBlock("cluster", nil).Body()
	set(cluster.FirstMatchingBlock("peer", []string{peer.ID}).Body(), "address", peer.Address)
	return parsed.Bytes(), nil
}
