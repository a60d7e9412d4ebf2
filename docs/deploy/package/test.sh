#!/usr/bin/env bash
# Does what docs/getting-started/install.md says on three clean Debian hosts: systemd-nspawn containers with
# addresses of their own, behind a switch of which nobody else hears. Installs the package,
# forms a cluster, upgrades it, recovers it from faults, removes it, and looks at what is left.
#
# Needs root, mmdebstrap, systemd-container and iproute2, and dist/ as make dist leaves it.
set -euo pipefail
cd "$(dirname "$0")/../../.."

for tool in mmdebstrap systemd-nspawn ip; do
	command -v "$tool" >/dev/null || { echo "there is no $tool here: apt-get install mmdebstrap systemd-container iproute2" >&2; exit 1; }
done
dir=$(mktemp -d /tmp/holdline-hosts.XXXXXX) hosts=(n1 n2 n3)
arch=$(go env GOARCH) package=$(echo dist/holdline_*_"$arch".deb)

say() { printf '\n== %(%T)T %s\n' -1 "$*"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

tidy() {
	cat "$dir"/*/pid 2>/dev/null | xargs --no-run-if-empty kill -KILL # each host's init, and all with it
	kill $(jobs -p) 2>/dev/null || true
	wait || true
	for host in "${hosts[@]}"; do umount "$dir/$host/root" || true; done
	for host in lan pbx "${hosts[@]}"; do ip netns delete "holdline-$host" || true; done
	rm -rf "$dir"
}
trap tidy EXIT

# plug gives a host its cable and its addresses.
plug() {
	local host=$1; shift
	ip netns add "holdline-$host"
	ip -n holdline-lan link add "$host" type veth peer name host0 netns "holdline-$host"
	ip -n holdline-lan link set "$host" master lan up
	ip -n "holdline-$host" link set lo up
	ip -n "holdline-$host" link set host0 up
	for address; do ip -n "holdline-$host" address add "$address/16" dev host0; done
}

# on runs its standard input on a host, as root.
on() { nsenter --target "$(cat "$dir/$1/pid")" --all -- /bin/bash -euo pipefail -s; }

# documented prints the shell commands under a heading of the manual: all, or those of one block.
documented() {
	awk -v h="## $1" -v block="${2:-0}" '/^## /{in_it = $0 == h} /^ *```/{typed = in_it && /```sh$/ && (++n == block || !block); next} typed' \
		docs/getting-started/install.md docs/guides/{upgrade,backup-restore}.md | grep . || fail "the manual has no commands under $1"
}

boot() {
	local host=$1
	mkdir -p "$dir/$host"/{changed,work,root}
	mount -t overlay overlay -o "lowerdir=$dir/clean,upperdir=$dir/$host/changed,workdir=$dir/$host/work" "$dir/$host/root"
	systemd-nspawn --quiet --boot --register=no --keep-unit --link-journal=no --machine="$host" \
		--network-namespace-path="/run/netns/holdline-$host" --directory="$dir/$host/root" </dev/null >"$dir/$host/console" 2>&1 &
	until pgrep --parent $! >"$dir/$host/pid"; do sleep 0.1; done
	until on "$host" <<<'systemctl is-active --quiet multi-user.target' 2>/dev/null; do sleep 0.5; done
}

# until_ok waits until the cluster says that all is well.
until_ok() {
	for _ in {1..60}; do
		if on n1 <<<'linkctl status' >"$dir/status" 2>&1; then return; fi
		sleep 1
	done
	cat "$dir/status"
	on n1 <<<'journalctl --unit holdline --no-pager | tail -20'
	fail "the cluster isn't well after a minute"
}

# recovered checks that the cluster has three voters and its configuration, and no file of root's.
recovered() {
	until_ok
	[ "$(on n1 <<<'linkctl members --json' | grep -c '"voter": true')" = 3 ] || fail "the cluster lacks a voter"
	on n1 <<<'linkctl dn show 1500' | grep -q other || fail "a DN's kind was lost"
	for host in "${hosts[@]}"; do
		[ -z "$(on "$host" <<<'find /var/lib/holdline ! -user holdline')" ] || fail "$host has data that is not the service's"
	done
}

cluster() { on n1 <<<'linkctl status --json' | sed -n 's/.*"cluster_id": *"\([^"]*\)".*/\1/p'; }

files() { on "$1" <<<'find / -xdev -path /var/log -prune -o -path /var/lib/systemd -prune -o -path /var/cache -prune -o -print | sort'; }

say "A clean Debian"
mmdebstrap --quiet --variant=minbase --include=systemd,systemd-sysv bookworm "$dir/clean"
ip netns add holdline-lan
ip -n holdline-lan link add lan type bridge
ip -n holdline-lan link set lan up
for i in 1 2 3; do plug "n$i" "10.0.0.$i"; boot "n$i"; done
plug pbx 10.0.2.1 10.0.2.2
ip netns exec holdline-pbx "dist/$arch/switchsim" --listen 10.0.2.1:1040 --listen 10.0.2.2:1040 >"$dir/switch" 2>&1 &

say "Install $package"
files n3 >"$dir/before"
for host in "${hosts[@]}"; do
	cp "$package" "$dir/$host/root/root/"
	documented "Install the package" | sed 's/apt-get install/dpkg --install/' | { echo cd; cat; } | on "$host"
done

say "Form a cluster"
# The commands that linkd init prints reach host 10.0.0.N through these.
scp() { cp -rp "$2" "$dir/n${3:7:1}/root/root/${3#*:}"; }
ssh() { on "n${2##*.}" <<<"cd; $3"; }
documented "Set up the nodes" | (PATH=$PWD/dist/$arch:$PATH && cd "$dir" && env -u SUDO_UID bash) | tee "$dir/init"
eval "$(grep '^  scp ' "$dir/init")"
on n1 <<<'test -f /usr/share/doc/holdline/docs/guides/operations.md' || fail "the package lacks the manual"
until_ok
cat "$dir/status"
id=$(cluster)

say "Upgrade"
on n1 <<<'linkctl dn set 1500 kind=other'
dpkg-deb --raw-extract "$package" "$dir/next"
sed -i 's/^Version: .*/Version: 99/' "$dir/next/DEBIAN/control"
dpkg-deb --build -Znone --root-owner-group "$dir/next" "$dir/next.deb" >/dev/null
for host in "${hosts[@]}"; do
	cp "$dir/next.deb" "$dir/$host/root/root/"
	before=$(on "$host" <<<'systemctl show --property MainPID holdline')
	on "$host" <<<'dpkg --install /root/next.deb'
	[ "$before" = "$(on "$host" <<<'systemctl show --property MainPID holdline')" ] || fail "the upgrade ended the node of $host"
done
for host in "${hosts[@]}"; do
	documented "Rolling upgrade" | on "$host"
	until_ok
done
[ "$(cluster)" = "$id" ] || fail "after the upgrade it is another cluster"
on n1 <<<'linkctl dn show 1500' | grep -q other || fail "the upgrade lost a DN's kind"

say "Bring back a removed node"
on n3 <<<'systemctl stop holdline'
on n1 <<<'linkctl members remove n3'
on n3 <<<'systemctl start holdline'
sed -n 's/^| Bring back a removed node | Run `\([^`]*\)`.*/\1/p' docs/guides/operations.md | on n3
recovered

say "Replace a disk"
on n2 <<<'systemctl stop holdline; find /var/lib/holdline -mindepth 1 -delete; systemctl start holdline'
recovered

say "Recover from quorum loss"
for host in n2 n3; do on "$host" <<<'systemctl stop holdline'; done
documented "Recover from quorum loss" 1 | sed 's/linkd recover/echo y | &/' | on n1
for host in n2 n3; do documented "Recover from quorum loss" 2 | on "$host"; done
recovered

say "Restore a backup"
documented "Back up" | on n1
for host in "${hosts[@]}"; do on "$host" <<<'systemctl stop holdline; find /var/lib/holdline -mindepth 1 -delete'; done
for host in "${hosts[@]}"; do on "$host" <<<'systemctl start holdline'; done
until_ok
documented Restore | sed 's/linkctl apply/& --yes/' | on n1
recovered

say "Remove and purge"
on n3 <<<'dpkg --remove holdline'
on n3 <<<'! grep --silent --no-messages linkd /proc/[0-9]*/comm' || fail "the node outlives its package"
on n3 <<<'test -e /etc/holdline/secret && test -d /var/lib/holdline/wal' || fail "secret or data went with the package"
on n3 <<<'dpkg --purge holdline && rm /root/*.deb'
files n3 | diff "$dir/before" - || fail "the package left something behind, or took it along"
say "All is as the manual says"
