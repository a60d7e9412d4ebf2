package setup

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/api/apipb"
)

// setPassword replaces this node's password or CSTA login for a switch.
func (e *editor) setPassword(ctx context.Context) error {
	name := e.changes.Password
	switches := e.file.Switches
	cluster, clusterErr := clusterConfig(ctx, e.node)
	if clusterErr == nil {
		switches = cluster.Switches
	}
	sw := findSwitch(switches, name)
	if sw == nil {
		return errNoSwitch(name)
	}
	setting, content, err := e.readCredential(ctx, sw)
	if err != nil {
		return err
	}
	if err := e.putCredentials(sw, map[string][]byte{setting: content}); err != nil {
		return err
	}
	if err := e.confirmCredential(ctx, sw, content); err != nil {
		return err
	}
	if err := e.commit(ctx); err != nil {
		return err
	}
	if clusterErr == nil {
		e.tryLogin(ctx, sw)
	}
	return nil
}

// readCredential returns the new content of a switch's credential, and the setting that names its file.
func (e *editor) readCredential(ctx context.Context, sw *config.Switch) (setting string, content []byte, err error) {
	d := &draft{run: e.run, name: sw.Name, protocol: string(sw.Protocol), links: []string{sw.Links[0].Address}, needsPassword: true}
	if d.protocol != csta {
		if d.User+d.LoginFile != "" {
			return "", nil, invalid("--user and --login-file apply only to a CSTA switch: change another's user with linkctl apply")
		}
		err = d.obtainPassword(ctx)
		return "password_file", []byte(d.credential() + "\n"), err
	}
	if d.User+d.LoginFile == "" {
		return "", nil, invalid("a CSTA login includes its user: specify --user or --login-file")
	}
	d.Profile = profileOf(sw)
	if err := d.askLogin(ctx); err != nil {
		return "", nil, err
	}
	if d.LoginFile == "" {
		return "login_file", []byte(d.credential() + "\n"), nil
	}
	own := *sw.CSTA()
	own.LoginFile = d.LoginFile
	if _, err := own.CheckFiles(); err != nil {
		return "", nil, invalid("%v", err)
	}
	content, err = os.ReadFile(d.LoginFile)
	return "login_file", content, err
}

// confirmCredential tests a credential before it replaces the stored one, and asks what to do if it fails.
// A script is not asked, because it may change the password at the switch afterwards.
func (e *editor) confirmCredential(ctx context.Context, sw *config.Switch, content []byte) error {
	if !e.isInteractive() || e.file.IsWitness() {
		return nil
	}
	failure := e.testCredential(ctx, sw, content)
	if ctx.Err() != nil {
		return errCancelled
	}
	if failure == nil {
		return nil
	}
	e.printf("Switch %s has not accepted the new password: %v\n", sw.Name, failure)
	e.printf("With a wrong password, this node cannot reopen its links.\n")
	return e.proceed(ctx, "Replace the stored password anyway?")
}

// testCredential logs in from this process, because the node knows only the stored credential. It
// overwrites the paths in sw.
func (e *editor) testCredential(ctx context.Context, sw *config.Switch, content []byte) error {
	files := e.file.Files(sw.Name)
	if sw.Protocol == csta {
		scratch, err := os.MkdirTemp("", "linkd-edit")
		if err != nil {
			return err
		}
		defer os.RemoveAll(scratch)
		files["login_file"] = filepath.Join(scratch, "login")
		if err := os.WriteFile(files["login_file"], content, 0o600); err != nil {
			return err
		}
	}
	sw.SetFiles(files)
	return probe.Login(ctx, probe.Options{Switch: sw, Dial: e.sys.dial}, strings.TrimSuffix(string(content), "\n"))
}

// tryLogin finds a mistyped password now, because an open link does not log in again until it is lost.
func (e *editor) tryLogin(ctx context.Context, sw *config.Switch) {
	if products[string(sw.Protocol)].lists == "" || e.file.IsWitness() || sw.Island != "" {
		e.printf("Open links use it at their next login. To try it now:\n  %s links restart --node %s %s\n", e.linkctl(e.file.Node.APISocket), e.file.Node.ID, sw.Links[0].Name)
		return
	}
	r, err := e.node.Discover(ctx, &apipb.DiscoverRequest{Switch: sw.Name})
	if err != nil {
		e.printf("Warning: the password is stored, but a test of it failed: %s\n", reasonOf(err))
		e.printf("If it is mistyped, repeat this command now: with a wrong one, this node cannot reopen its links.\n")
		return
	}
	e.printf("Switch %s accepts the password.\n", sw.Name)
	for _, warning := range r.Warnings {
		e.printf("Warning: %s\n", warning)
	}
}
