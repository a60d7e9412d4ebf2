package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
)

type file struct {
	path    string
	content []byte
}

// owner is a user and a group; -1 leaves one unchanged.
type owner struct{ uid, gid int }

func errExists(path string) error {
	return fmt.Errorf("%s already exists, and linkd init replaces nothing: move it away, or choose another --dir", path)
}

// write creates every node's files and the extra ones, or none of them.
func (r *run) write(ctx context.Context, l *layout, base []byte, files []file) (err error) {
	for _, n := range l.written() {
		own, err := derive(l, n, base)
		if err != nil {
			return err
		}
		files = append(files, own...)
	}
	if ctx.Err() != nil {
		return errCancelled
	}
	w := &writer{mode: 0o600}
	if l.service && r.sys.group >= 0 {
		w.mode, w.owner = 0o640, &owner{-1, r.sys.group}
	} else if !l.inPlace {
		w.owner = r.sys.sudoer // who copies them to the hosts
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.undo())
		}
	}()
	for _, f := range files {
		if err := w.create(f); err != nil {
			return err
		}
	}
	warnings, err := review(l)
	if err != nil {
		return err
	}
	r.printf("\n")
	r.printFiles(files)
	for _, warning := range slices.Concat(warnings, l.siteWarnings(), l.certificateWarnings()) {
		r.printf("Warning: %s\n", warning)
	}
	return nil
}

// review runs linkd check on the new nodes of this host.
func review(l *layout) (warnings []string, err error) {
	for _, n := range l.written() {
		if !l.inPlace || n == l.existing {
			continue
		}
		_, found, err := config.Review(n.file, func(*config.Config) error { return nil })
		if err != nil {
			return nil, withoutPositions(err)
		}
		for _, w := range found {
			warnings = append(warnings, n.id+": "+w)
		}
	}
	return warnings, nil
}

func (r *run) printFiles(files []file) {
	var dirs []string
	names := make(map[string][]string)
	for _, f := range files {
		dir := filepath.Dir(f.path)
		if names[dir] == nil {
			dirs = append(dirs, dir)
		}
		names[dir] = append(names[dir], filepath.Base(f.path))
	}
	for _, dir := range dirs {
		slices.Sort(names[dir])
		r.printf("Wrote %s: %s\n", dir, strings.Join(names[dir], ", "))
	}
}

// writer creates files and directories that did not exist, and can remove them again.
type writer struct {
	mode    fs.FileMode
	owner   *owner
	created []string
}

func (w *writer) create(f file) error {
	if err := w.mkdir(filepath.Dir(f.path)); err != nil {
		return err
	}
	out, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return errExists(f.path)
	} else if err != nil {
		return err
	}
	w.created = append(w.created, f.path)
	_, err = out.Write(f.content)
	return errors.Join(err, w.own(out, w.mode), out.Sync(), out.Close())
}

func (w *writer) mkdir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return err
	}
	if err := w.mkdir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	w.created = append(w.created, dir)
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	searchable := w.mode | w.mode&0o444>>2
	return errors.Join(w.own(f, searchable), f.Close())
}

func (w *writer) own(f *os.File, mode fs.FileMode) error {
	if w.owner == nil {
		return nil
	}
	return errors.Join(f.Chown(w.owner.uid, w.owner.gid), f.Chmod(mode))
}

func (w *writer) undo() (err error) {
	for _, path := range slices.Backward(w.created) {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}
