#!/usr/bin/env bash
# Follows the manual on clean Debian hosts: systemd-nspawn containers on a private network. Installs
# the package, forms a cluster, changes, upgrades and recovers it, removes it, and checks what is left.
#
# Needs root, mmdebstrap, systemd-container, iproute2 and curl, and dist/ as make dist leaves it.
set -euo pipefail
cd "$(dirname "$0")/../../.."

for tool in mmdebstrap systemd-nspawn ip curl; do
	command -v "$tool" >/dev/null || { echo "there is no $tool here: apt-get install mmdebstrap systemd-container iproute2 curl" >&2; exit 1; }
done
dir=$(mktemp -d /tmp/holdline-hosts.XXXXXX) hosts=(n1 n2 n3)
arch=$(go env GOARCH) package=$(echo dist/holdline_*_"$arch".deb)

say() { printf '\n== %(%T)T %s\n' -1 "$*"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

tidy() {
	cat "$dir"/*/pid 2>/dev/null | xargs --no-run-if-empty kill -KILL # each host's init, and all with it
	kill $(jobs -p) 2>/dev/null || true
	wait || true
	for host in "${hosts[@]}" n4; do umount "$dir/$host/root" || true; done
	for host in lan pbx "${hosts[@]}" n4; do ip netns delete "holdline-$host" || true; done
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
	awk -v h="## $1" -v block="${2:-0}" '
		/^##? / { in_it = $0 == h }
		/^```/ { kind = in_it && /^```(sh|console)$/ && (++n == block || !block) ? substr($0, 4) : ""; next }
		kind == "sh" || kind == "console" && sub(/^\$ /, "")' \
		docs/getting-started/install.md docs/guides/{changes,tserver,operations,upgrade,backup-restore}.md |
		grep . || fail "the manual has no commands under $1"
}

boot() {
	local host=$1
	mkdir -p "$dir/$host"/{changed,work,root}
	mountpoint --quiet "$dir/$host/root" || mount -t overlay overlay -o "lowerdir=$dir/clean,upperdir=$dir/$host/changed,workdir=$dir/$host/work" "$dir/$host/root"
	systemd-nspawn --quiet --boot --register=no --keep-unit --link-journal=no --machine="$host" \
		--network-namespace-path="/run/netns/holdline-$host" --directory="$dir/$host/root" </dev/null >"$dir/$host/console" 2>&1 &
	until pgrep --parent $! >"$dir/$host/pid"; do sleep 0.1; done
	until on "$host" <<<'systemctl is-active --quiet multi-user.target' 2>/dev/null; do sleep 0.5; done
}

reboot() {
	local init
	init=$(cat "$dir/$1/pid")
	kill -RTMIN+4 "$init" # power off
	while pgrep --full -- "--directory=$dir/$1/root" >/dev/null; do sleep 0.2; done
	boot "$1"
}

install_package() {
	cp "$package" "$dir/$1/root/root/"
	documented "Install" | sed 's/apt-get install/dpkg --install/' | { echo cd; cat; } | on "$1"
}

# The commands that linkd init prints reach host 10.0.0.N through these.
scp() { cp -rp "$2" "$dir/n${3:7:1}/root/root/${3#*:}"; }
ssh() { on "n${2##*.}" <<<"cd; $3"; }

# add_host runs a linkd init of the manual on n1, and then the command that installs the new node.
add_host() {
	{ echo 'cd; rm -rf holdline'; documented "$1" 1 | sed -E 's/(east=)?10\.[12]\.0\.4/10.0.0.4/'; } | on n1 | tee "$dir/init"
	eval "$(sed -n "s|^  scp -rp |scp -rp $dir/n1/root|p" "$dir/init")"
}

# until_ok waits until a host, by default n1, reports a healthy cluster.
until_ok() {
	local host=${1:-n1}
	for _ in {1..60}; do
		if on "$host" <<<'linkctl status' >"$dir/status" 2>&1; then return; fi
		sleep 1
	done
	cat "$dir/status"
	on "$host" <<<'journalctl --unit holdline --no-pager | tail -20'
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
mmdebstrap --quiet --variant=minbase --include=systemd,systemd-sysv,sudo,libnss-myhostname bookworm "$dir/clean"
ip netns add holdline-lan
ip -n holdline-lan link add lan type bridge
ip -n holdline-lan link set lan up
for i in 1 2 3 4; do plug "n$i" "10.0.0.$i"; boot "n$i"; done
plug pbx 10.0.2.1 10.0.2.2
ip netns exec holdline-pbx "dist/$arch/switchsim" --listen 10.0.2.1:1040 --listen 10.0.2.2:1040 >"$dir/switch" 2>&1 &

say "Install $package"
files n3 >"$dir/before"
for host in "${hosts[@]}" n4; do install_package "$host"; done
on n4 <<'END' || fail "the package is incomplete"
cd /usr/share/doc/holdline
test -f docs/guides/operations.md -a -f /usr/share/man/man8/linkd.8.gz -a -f /usr/share/man/man1/linkctl.1.gz
grep --quiet "^# Moved" docs/guides/*.md
test -z "$(find . -name '*.sh' -o -name nfpm.yaml)"
END
on n4 <<<'systemd-analyze security --threshold=30 holdline holdline@n2 | grep Overall' || fail "a unit is rated above 3"
on n4 <<<'! systemctl start holdline && [ "$(systemctl is-active holdline)" = inactive ]' || fail "a node without a configuration keeps starting"

say "One node, then three on its host, through a reboot"
on n4 <<<'linkd init --csta 10.0.2.1:1040 --dns 1000-1009; systemctl enable --now holdline; linkctl calls'
on n4 <<<'linkd init --from /etc/holdline/linkd.hcl --nodes 3' | tee "$dir/init"
sed -n 's/^  //p' "$dir/init" | on n4
until_ok n4
reboot n4
until_ok n4
[ "$(on n4 <<<'linkctl members --json' | grep -c '"voter": true')" = 3 ] || fail "a node did not return"
on n4 <<<'dpkg --purge holdline && ! grep --silent --no-messages linkd /proc/[0-9]*/comm' || fail "a node outlives its package"
on n4 <<<'test -z "$(find /etc/systemd /var/lib -name "holdline*")"' || fail "the further nodes left something behind"

say "Form a cluster"
echo 'linkd init --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --csta 10.0.2.1:1040,10.0.2.2:1040 --dns 1000-1999 --clients 10.0.2.0/24' |
	(PATH=$PWD/dist/$arch:$PATH && cd "$dir" && env -u SUDO_UID bash) | tee "$dir/init"
eval "$(grep '^  scp ' "$dir/init")"
until_ok
cat "$dir/status"
id=$(cluster)

say "Upgrade"
on n1 <<<'linkctl dn set 1500 kind=other'
dpkg-deb --raw-extract "$package" "$dir/next"
grep -q hashicorp/raft/LICENSE "$dir/next/usr/share/doc/holdline/THIRD_PARTY_NOTICES" || fail "the package lacks the third-party notices"
[ -s "$dir/next/etc/needrestart/conf.d/holdline.conf" ] || fail "needrestart would restart the nodes"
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
documented "Restore" | on n1
recovered

say "Add an application"
for host in "${hosts[@]}"; do
	documented "Add an application" 1 | on "$host"
	until_ok
done
token=$(documented "Add an application" 2 | on n1)
ip netns exec holdline-pbx curl --fail --silent --noproxy '*' -H "Authorization: Bearer $token" http://10.0.0.3:8480/v1/agents >/dev/null || fail "the application is not served"

say "Add an edge"
install_package n4
add_host "Add an edge"
grep '^  sudo linkctl client add --addresses' "$dir/init" | on n1
until_ok n4
ip netns exec holdline-n4 curl --fail --silent --noproxy '*' http://10.0.0.4:8480/v1/agents >/dev/null || fail "the edge does not serve its host"
on n4 <<<'dpkg --purge holdline'
on n1 <<<'linkctl members remove edge-10.0.0.4'

say "Replace a host"
on n2 <<<'systemctl disable --now holdline'
install_package n4
add_host "Replace the host"
for host in n1 n3; do grep '^  sudo linkd edit' "$dir/init" | on "$host"; done
recovered
on n1 <<<'linkctl members' | grep -q '^n2 .* 10.0.0.4:7400' || fail "n2 has not moved"

say "Remove and purge"
on n3 <<<'dpkg --remove holdline'
on n3 <<<'! grep --silent --no-messages linkd /proc/[0-9]*/comm' || fail "the node outlives its package"
on n3 <<<'test -e /etc/holdline/secret && test -d /var/lib/holdline/wal' || fail "secret or data went with the package"
on n3 <<<'dpkg --purge holdline && rm /root/*.deb'
files n3 | diff "$dir/before" - || fail "the package left something behind, or took it along"
say "All is as the manual says"
