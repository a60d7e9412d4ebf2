package store

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// Lineage names the cluster that data belongs to. A node needs it before it has applied its Raft log. The
// zero value means unknown. Its field names are stored, and other releases read them.
type Lineage struct {
	Cluster    string // the cluster's ID
	Generation uint64 // how often that cluster has been recovered
}

// Succeeds reports whether l is a later generation of the same cluster.
func (l Lineage) Succeeds(other Lineage) bool {
	return l.Cluster == other.Cluster && l.Generation > other.Generation
}

// Lineage returns the value of the last SetLineage, or the zero value if none can be read.
func (s *Store) Lineage() Lineage { return lineageIn(s.Stable) }

// SetLineage stores a lineage, if it has changed.
func (s *Store) SetLineage(l Lineage) error {
	if s.Lineage() == l {
		return nil
	}
	text, err := json.Marshal(l)
	if err == nil {
		err = s.Stable.Set([]byte(keyLineage), text)
	}
	if err != nil {
		return fmt.Errorf("store the cluster's generation: %w", err)
	}
	return nil
}

// ReadLineage is Store.Lineage for a directory that is not open. It writes nothing.
func ReadLineage(dir string) Lineage {
	defer func() { _ = recover() }() // bbolt panics on a corrupt page
	bolt, err := openReadOnly(filepath.Join(dir, fileName))
	if err != nil {
		return Lineage{}
	}
	defer bolt.Close()
	return lineageIn(bolt)
}

func lineageIn(stable raft.StableStore) (l Lineage) {
	text, _ := stable.Get([]byte(keyLineage))
	if err := json.Unmarshal(text, &l); err != nil {
		return Lineage{}
	}
	return l
}
