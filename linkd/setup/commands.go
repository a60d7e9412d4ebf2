package setup

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"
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
	d.switches()[0].printSwitchSettings(ctx)
	if len(d.switches()) > 1 && d.listsDNs() {
		d.printf("Each site's %s needs the same settings.\n\n", products[d.protocol].name)
	}
	l := d.layout
	first := l.nodes[0]
	d.printStart(l)
	linkctl := d.linkctl(first.socket())
	for _, sw := range d.switches() {
		sw.printMissingDNs(linkctl)
	}
	d.printf("\nSee the cluster and its calls%s:\n  %s status\n  %s calls\n", l.where(), linkctl, linkctl)
	d.printf("\n")
	if len(d.listeners) == 0 {
		d.printf("No client can connect, because the nodes have no listener. For the JSON API, start again with --listeners app,\n")
		d.printf("or run linkd edit --add-listener app on each node's host.\n")
	}
	d.printConnections(ctx)
	d.printOtherEncodings()
	if d.hasAppClient() {
		d.printf("Create the applications' token%s:\n  %s token create --role application %s\n", l.where(), linkctl, appClient)
	}
	for _, kind := range d.listeners {
		if kind.Kind == csta && !d.Island {
			d.printTServerOptions(ctx, l, kind.Port, d.clients)
		}
	}
}

// printSwitchSettings prints the steps that remain at the switch itself.
func (d *draft) printSwitchSettings(ctx context.Context) {
	switch {
	case d.protocol == asterisk && !(d.generated && d.loggedIn):
		d.printManagerSection(ctx)
	case d.protocol == freeswitch:
		d.printSocketSettings(ctx)
	default:
		d.printf("\n")
	}
	if d.protocol == csta && d.settings == nil {
		d.printf("The switch was not probed. linkd probe tests it and recommends settings.\n\n")
	}
}

// printMissingDNs prints the commands that add DNs, if the switch has none.
func (d *draft) printMissingDNs(linkctl string) {
	if len(d.dns)+len(d.ranges) > 0 {
		return
	}
	subject, arguments := "There are", "dns.csv"
	if d.Island {
		subject, arguments = "Switch "+d.name+" has", shell("--switch", d.name, d.name+".csv")
	}
	d.printf("\n%s no DNs yet, so no calls are reported. Add them%s:\n", subject, d.layout.where())
	if d.listsDNs() {
		d.printf("  %s dn discover %s\n", linkctl, arguments)
	}
	d.printf("  %s dn import %s\n", linkctl, arguments)
}

// printStart prints the commands that start the new nodes.
func (r *run) printStart(l *layout) {
	if l.inPlace {
		r.printf("Start:\n")
	} else {
		r.printf("Install the package on each host, then copy its files and start it:\n")
	}
	for _, n := range l.written() {
		switch {
		case n == l.existing:
		case !l.inPlace:
			r.printf("  %s\n", r.install(n))
		case l.service && r.sys.systemd:
			r.printf("  %ssystemctl enable --now %s\n", r.sudo(true), r.sys.unit(n.file))
		case l.service:
			r.printf("  %s\n", r.background(n.file, "/var/log/holdline.log"))
		default:
			r.printf("  %s\n", r.background(n.file, filepath.Join(n.dir, "linkd.log")))
		}
	}
	if !l.inPlace {
		r.printProxyStart(l)
		r.printf("Afterwards delete the files written here, because they contain the secret.\n")
		return
	}
	if len(l.voters()) > 1 {
		r.printf("\nAll nodes share this host, so its failure still stops the cluster. Use --hosts for production.\n")
	}
	if !l.service || !r.sys.systemd {
		r.printf("\nWarning: a node that is started like this does not return after a reboot")
		if l.existing != nil {
			r.printf(", and %s has no quorum alone", l.existing.id)
		}
		r.printf(".\nTo get services, install the package and run linkd init as root, without --dir.\n")
	}
}

// restart is the command that restarts the node of a configuration file.
func (r *run) restart(conf, log string) string {
	if unit := r.sys.unit(conf); unit != "" && r.sys.systemd {
		return r.sudo(true) + shell("systemctl", "restart", unit)
	}
	return "# stop its linkd, then:\n  " + r.background(conf, log)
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
	staged := "holdline-" + n.id
	return copyAndRun(n.dir, n.host, staged, place(staged)+" && rm -r "+staged+" && "+start)
}

// copyAndRun copies a file or directory to another host under the name staged, and runs a command there.
func copyAndRun(path, host, staged, command string) string {
	return shell("scp", "-rp", path, bracketed(host)+":"+staged) + " && " + shell("ssh", "-t", host, command)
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
