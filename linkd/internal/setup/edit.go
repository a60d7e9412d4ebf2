package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/textfile"
)

// Changes are the flags of linkd edit.
type Changes struct {
	File     string // empty: the service's
	Listener string // kind of the listener to add
	Switch   string // of that listener; empty: the file's only one
	Port     int    // of that listener; 0: the kind's usual one
	Peer     string // ID=HOST[:PORT], another node's new address
}

// Edit changes a node's file, and keeps its comments. The previous text is saved beside it.
func Edit(ctx context.Context, o Changes, sys *System) error {
	if (o.Listener == "") == (o.Peer == "") {
		return invalid("specify either --add-listener or --move-peer")
	} else if o.Listener == "" && (o.Switch != "" || o.Port != 0) {
		return invalid("--switch and --port apply only with --add-listener")
	}
	path, err := filepath.Abs(cmp.Or(o.File, filepath.Join(sys.configDir, fileName)))
	if err != nil {
		return err
	}
	before, err := textfile.Read(path)
	if err != nil {
		return err
	}
	c, err := config.Parse(path, before)
	if err != nil {
		return err
	}
	var after []byte
	if o.Peer != "" {
		after, err = movePeer(before, c, o.Peer)
	} else {
		after, err = o.addListener(before, c)
	}
	if err != nil {
		return err
	}
	r := &run{sys: sys}
	if bytes.Equal(after, before) {
		r.printf("%s already has that. Nothing was changed.\n", path)
		return nil
	}
	after = hclwrite.Format(after)
	if c, err = config.Parse(path, after); err != nil {
		return withoutPositions(err)
	}
	if err := rewrite(path, after); err != nil {
		return err
	}
	r.printf("Changed %s. Its previous text is in %[1]s.old.\n", path)
	if o.Listener != "" {
		r.printNewListener(ctx, path, c, o.Listener)
	}
	return nil
}

func (o Changes) addListener(text []byte, c *config.Config) ([]byte, error) {
	kinds, err := parseListeners(o.Listener)
	if err != nil || len(kinds) != 1 {
		return nil, cmp.Or(err, invalid("--add-listener takes one of csta, cisco and app"))
	}
	// Nodes that share a host differ by one in each port.
	own, ownPort := splitAddress(c.Node.RaftAdvertise)
	l := kinds[0]
	for _, p := range c.Cluster.Peers {
		if host, port := splitAddress(p.Address); host == own && port < ownPort {
			l.Port++
		}
	}
	l.Port = cmp.Or(o.Port, l.Port)
	return addListener(text, l, o.Switch)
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

// rewrite saves a copy of a file, and then overwrites it in place, so that it keeps its owner and mode.
func rewrite(path string, content []byte) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := overwrite(path+".old", old); err != nil {
		return fmt.Errorf("save the previous file: %w", err)
	}
	return overwrite(path, content)
}

func overwrite(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

func (r *run) printNewListener(ctx context.Context, path string, c *config.Config, kind string) {
	r.printf("\nRestart the node. Its clients are disconnected meanwhile:\n  %s\n", r.restart(path, path+".log"))
	if len(c.Cluster.Peers) > 1 && !c.IsEdge() {
		r.printf("Do the same for the other nodes, one at a time. Wait for ok from linkctl status in between.\n")
	}
	identity := "--addresses IP"
	if kind == app {
		identity = "--token"
	}
	r.printf("\nAuthorise each new client once, on any node:\n  %s client add %s NAME\n", r.linkctl(c.Node.APISocket), identity)
	own, _ := splitAddress(c.Node.RaftAdvertise)
	for _, l := range listenersOf(c) {
		if l.kind == kind {
			r.printf("\nListener %s is at %s.\n", l.Name, l.addressOn(r.sys.hostFor(ctx, own, nil), 0))
		}
	}
}
