//go:build unix

package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"github.com/holdline/holdline/linkd/cluster/store"
)

// ActAsOwner has root continue as the user that owns a data directory, who could not use the files
// that root creates there. With onlyIfSole, it remains root where a node may be meant to run as
// root: in an empty directory, such as a container's volume, or one with files of several users.
func ActAsOwner(dir string, onlyIfSole bool, notes io.Writer) error {
	if os.Geteuid() != 0 {
		return nil
	}
	uid, gid, sole, err := store.Owner(dir)
	if err != nil || uid == 0 { // the command itself reports a directory that it cannot use
		return nil
	}
	name, groups := strconv.Itoa(uid), []int{gid}
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
		ids, _ := u.GroupIds()
		for _, id := range ids {
			if n, err := strconv.Atoi(id); err == nil {
				groups = append(groups, n)
			}
		}
	}
	if onlyIfSole && !sole {
		fmt.Fprintf(notes, "linkd: warning: running as root, although %s belongs to %s, who cannot use the files that root creates\n", dir, name)
		return nil
	}
	if err := errors.Join(syscall.Setgroups(groups), syscall.Setgid(gid), syscall.Setuid(uid)); err != nil {
		return fmt.Errorf("switch to user %s, who owns %s: %w; run the command as that user", name, dir, err)
	}
	fmt.Fprintf(notes, "linkd: running as %s, who owns %s\n", name, dir)
	return nil
}

// FileOwner returns the user and the group of a file.
func FileOwner(info os.FileInfo) (uid, gid int, known bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return int(stat.Uid), int(stat.Gid), true
}
