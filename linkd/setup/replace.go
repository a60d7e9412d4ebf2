package setup

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/holdline/holdline/linkd/daemon/process"
)

// replacement writes files of an existing node, and can restore them.
type replacement struct {
	model string // new files get this one's owner
	undos []func() error
}

// write overwrites a file in place, so that it keeps its owner and mode, or creates it.
func (r *replacement) write(f file) error {
	old, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return r.create(f)
	}
	if err != nil {
		return err
	}
	r.undos = append(r.undos, func() error { return overwrite(f.path, old) })
	return overwrite(f.path, f.content)
}

// create makes a file that the node can read, and other users cannot.
func (r *replacement) create(f file) error {
	info, err := os.Stat(r.model)
	if err != nil {
		return err
	}
	w := &writer{mode: 0o600 | info.Mode().Perm()&0o040}
	if uid, gid, known := process.FileOwner(info); known && os.Geteuid() == 0 {
		w.owner = &owner{uid, gid}
	}
	r.undos = append(r.undos, w.undo)
	return w.create(f)
}

func (r *replacement) undo() (err error) {
	for _, undo := range slices.Backward(r.undos) {
		err = errors.Join(err, undo())
	}
	return err
}

func overwrite(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}
