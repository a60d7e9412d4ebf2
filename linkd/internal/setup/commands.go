package setup

import (
	"context"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/holdline/holdline/linkd/config"
)

var isShellWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`).MatchString

// shell joins words into a command for a POSIX shell.
func shell(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		if quoted[i] = word; !isShellWord(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// sudo is the prefix of a command that needs root, or else the rights with which linkd init runs.
func (r *run) sudo(needsRoot bool) string {
	if r.sys.sudoer != nil || needsRoot && !r.sys.root {
		return "sudo "
	}
	return ""
}

// printNext prints the remaining steps for a new cluster.
func (d *draft) printNext(ctx context.Context) {
	if d.protocol == asterisk && !(d.generated && d.loggedIn) {
		d.printManagerSection(ctx)
	} else {
		d.printf("\n")
	}
	if d.protocol == csta && d.settings == nil {
		d.printf("The switch was not probed. linkd probe tests it and recommends settings.\n\n")
	}
	l := d.layout
	first := l.nodes[0]
	d.printStart(l)
	linkctl := d.linkctl(first.socket())
	if len(d.dns)+len(d.ranges) == 0 {
		d.printf("\nThere are no DNs yet, so no calls are reported. Add them%s:\n", l.where())
		if d.protocol == asterisk {
			d.printf("  %s%s\n", d.sudo(!l.inPlace), shell(d.discoverCommand(first)...))
		}
		d.printf("  %s dn import dns.csv\n", linkctl)
	}
	d.printf("\nSee the cluster and its calls%s:\n  %s status\n  %s calls\n", l.where(), linkctl, linkctl)
	if len(d.listeners) > 0 {
		d.printf("\n")
	}
	for _, kind := range d.listeners {
		var addresses []string
		for _, n := range l.nodes {
			addresses = append(addresses, joinAddress(n.host, kind.Port+n.shift))
		}
		d.printf("%s connect to %s.\n", kind.Purpose, strings.Join(addresses, ", "))
	}
}

func (d *draft) discoverCommand(n *node) []string {
	words := []string{"linkctl", "dn", "discover", "--switch", switchName, "--ami", d.links[0], "--user", d.User, "--password-file", path.Join(n.runDir, switchName+".password")}
	if d.TLS {
		words = append(words, "--ami-tls")
	}
	if d.CAFile != "" {
		words = append(words, "--ami-ca-file", path.Join(n.runDir, switchName+".tls_ca"))
	}
	return append(words, "dns.csv")
}

// printExtension prints the remaining steps for more nodes in the cluster of c.
func (r *run) printExtension(ctx context.Context, l *layout, c *config.Config) {
	r.printf("\n")
	if n := l.existing; n != nil {
		for _, sw := range c.Switches {
			if sw.Protocol == asterisk && !l.inPlace {
				r.printf("Permit the new nodes in the manager.conf of switch %s, and run asterisk -rx 'manager reload':\n\n%s\n", sw.Name, r.permits(ctx, l, nil))
			}
		}
		from, _ := filepath.Abs(r.From) // newLayout has found the working directory
		sudo := r.sudo(filepath.Dir(from) == r.sys.configDir)
		r.printf("Install the new peer list on %s, and restart it. Its clients are disconnected during the restart:\n", n.id)
		r.printf("  %s%s\n", sudo, shell("cp", "-p", from, from+".old"))
		r.printf("  %s%s\n", sudo, shell("cp", filepath.Join(n.dir, fileName), from))
		if r.sys.systemd && from == filepath.Join(r.sys.configDir, fileName) {
			r.printf("  %ssystemctl restart holdline\n\n", sudo)
		} else {
			r.printf("  # stop its linkd, then:\n  %s\n\n", r.background(from, filepath.Join(l.dir, n.id+".log")))
		}
	}
	r.printStart(l)
	r.printf("\nWait until the new nodes are listed; new nodes are promoted to voters within seconds:\n  %s members\n", r.linkctl(c.Node.APISocket))
	if len(l.nodes) > len(l.voters()) {
		r.printf("\nAn edge admits only clients that have a client block in the cluster. Add missing blocks with linkctl apply (docs/guides/security.md).\n")
	}
}

// printStart prints the commands that start the new nodes.
func (r *run) printStart(l *layout) {
	if l.inPlace {
		r.printf("Start:\n")
	} else {
		r.printf("Install the package on each host, then copy its files and start it:\n")
	}
	for _, n := range l.written() {
		switch conf := filepath.Join(n.dir, fileName); {
		case n == l.existing:
		case !l.inPlace:
			r.printf("  %s\n", r.install(n))
		case l.service && r.sys.systemd:
			r.printf("  %ssystemctl enable --now holdline\n", r.sudo(true))
		case l.service:
			r.printf("  %s\n", r.background(conf, "/var/log/holdline.log"))
		default:
			r.printf("  %s\n", r.background(conf, filepath.Join(n.dir, "linkd.log")))
		}
	}
	if !l.inPlace {
		r.printf("Afterwards delete the files written here, because they contain the secret.\n")
	}
}

// background runs a node without the service.
func (r *run) background(conf, log string) string {
	command := shell("linkd", "run", "--config", conf) + " 2>>" + shell(log) + " &"
	if r.sudo(false) != "" {
		return shell("sudo", "sh", "-c", command)
	}
	return command
}

// install copies a node's files to its host's service, and starts that.
func (r *run) install(n *node) string {
	sudo := r.sudo(true)
	place := func(dir string) string {
		return sudo + "install -b -g " + serviceGroup + " -m 640 " + shell(dir) + "/* " + serviceConfig + "/"
	}
	start := sudo + "systemctl enable --now holdline"
	if r.sys.isLocal(n.host) {
		return place(n.dir) + " && " + start
	}
	staged, host := "holdline-"+n.id, n.host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return shell("scp", "-rp", n.dir, host+":"+staged) + " && " + shell("ssh", "-t", n.host, place(staged)+" && rm -r "+staged+" && "+start)
}

// linkctl is the command that reaches the node with a socket.
func (r *run) linkctl(socket string) string {
	if filepath.Dir(socket) == serviceData {
		return r.sudo(true) + "linkctl"
	}
	return r.sudo(false) + shell("linkctl", "--endpoints", socket)
}

func (l *layout) where() string {
	if l.inPlace {
		return ""
	}
	return ", on " + l.nodes[0].host
}
