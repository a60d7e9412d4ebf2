package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// checkUnused fails if the nodes have been set up already. It names everything that is in the way.
func (r *run) checkUnused(l *layout) error {
	found, err := l.leftovers()
	if err != nil || len(found) == 0 {
		return err
	}
	text := "linkd init replaces nothing, and these exist already:\n  " + strings.Join(found, "\n  ")
	if r.From != "" {
		return fmt.Errorf("%s\nIf no node uses them, delete them. Otherwise choose another --dir", text)
	}
	return fmt.Errorf(`%s
To change the switch, DNs or clients, use linkctl export and linkctl apply.
To add a listener, use linkd edit. To add nodes, use linkd init --from %s.
To start again, stop the nodes and move all of the above away, or choose another --dir`, text, shell(l.nodes[0].file))
}

// leftovers are the files and the data of an earlier run.
func (l *layout) leftovers() (found []string, err error) {
	for _, n := range l.written() {
		if n == l.existing {
			if exists(n.file) {
				found = append(found, n.file)
			}
			continue
		}
		entries, _ := os.ReadDir(n.dir) // writing reports a directory that cannot be used
		for _, e := range entries {
			if slices.Contains(ownFiles, e.Name()) {
				found = append(found, filepath.Join(n.dir, e.Name()))
			}
		}
		if !l.inPlace {
			continue
		}
		if entries, err := os.ReadDir(n.dataDir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("inspect the data directory: %w", err)
		} else if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
			found = append(found, n.dataDir+" (the node's data)")
		}
	}
	if len(found) > 0 && l.existing == nil && l.nodes[0].dir != "" && exists(l.managerConf()) {
		found = append(found, l.managerConf())
	}
	return found, nil
}

// ownFiles are the names that a node of a new cluster can get.
var ownFiles = []string{fileName, secretName, switchName + ".password", switchName + ".login", switchName + ".tls_ca"}

// checkServiceUnused fails if the printed commands would install a new node over this host's service.
func (l *layout) checkServiceUnused(sys *System) error {
	path := filepath.Join(sys.configDir, fileName)
	for _, n := range l.written() {
		if !l.inPlace && n != l.existing && sys.isLocal(n.host) && exists(path) {
			return fmt.Errorf("%s is this host, which already has a node: to grow that node's cluster, list this host first and add --from %s; to start again, stop the node and empty %s and %s",
				n.host, path, sys.configDir, sys.dataDir)
		}
	}
	return nil
}
