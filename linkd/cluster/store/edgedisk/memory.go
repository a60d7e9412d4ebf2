package edgedisk

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	// memoryPrefix begins the disk ID of a store in memory. Nodes exchange it, so it must not change.
	memoryPrefix = "memory-"
	retryEvery   = 2 * time.Second
	// readLimit is short, because the edge's client waits. A disk that stalls usually has the data in its cache.
	readLimit = 250 * time.Millisecond
	// outdatedDir holds the latest outdated data. Its name has no date, so store.LastAside ignores it.
	outdatedDir = "aside-outdated"
)

// Memory returns an empty store that stands in for an edge's data directory.
func Memory(o store.Options) *store.Store {
	s := store.Memory(o)
	s.Joins, s.DiskPrefix = true, memoryPrefix
	return s
}

// Lineage returns that of an edge's latest data, or the zero value if the disk does not supply it at once.
func Lineage(dir string) store.Lineage {
	read := make(chan store.Lineage, 1)
	go func() { read <- cmp.Or(store.ReadLineage(dir), store.ReadLineage(filepath.Join(dir, outdatedDir))) }()
	select {
	case l := <-read:
		return l
	case <-time.After(readLimit):
		return store.Lineage{}
	}
}

// IsMemory reports whether a disk ID is that of a store from Memory.
func IsMemory(disk string) bool { return strings.HasPrefix(disk, memoryPrefix) }

// SetAside moves an edge's outdated data aside as soon as the disk allows, unless ctx ends first.
func SetAside(ctx context.Context, dir, node string, log hclog.Logger) {
	for ctx.Err() == nil {
		select {
		case err := <-begin(func() error { return setAside(dir, node) }):
			if err == nil {
				return
			}
			log.Debug("outdated data not set aside yet", "error", err)
		case <-ctx.Done():
		}
		clock.Sleep(ctx, retryEvery)
	}
}

func setAside(dir, node string) error {
	data, err := store.Inspect(dir)
	switch {
	case err != nil:
		return err
	case data.Running: // the previous process still waits for the disk
		return store.ErrInUse
	case data.Node != node: // the directory is empty, or another node's
		return nil
	}
	_, err = Replace(dir)
	return err
}

// Replace is store.SetAside for an edge's outdated data. It replaces any earlier such data.
func Replace(dir string) (string, error) {
	if err := DeleteOutdated(dir); err != nil {
		return "", err
	}
	dated, err := store.SetAside(dir)
	if err != nil {
		return "", err
	}
	to := filepath.Join(dir, outdatedDir)
	return to, os.Rename(dated, to)
}

// DeleteOutdated deletes the data that Replace has set aside, if there is any.
func DeleteOutdated(dir string) error { return os.RemoveAll(filepath.Join(dir, outdatedDir)) }
