#!/bin/sh
# After the package was installed or upgraded; deb and rpm.
set -e

if ! getent passwd holdline >/dev/null; then
	useradd --system --user-group --home-dir /var/lib/holdline --no-create-home --shell /usr/sbin/nologin holdline
fi
chgrp holdline /etc/holdline

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	systemctl try-restart --no-block holdline-archive
	# All hosts may be upgraded at once, but only one node may restart at a time.
	if systemctl is-active --quiet holdline 'holdline@*'; then
		echo "The node still runs the previous version. Run systemctl restart holdline on one host at a time: see /usr/share/doc/holdline/docs/guides/upgrade.md."
	fi
fi

if ! ls /etc/holdline/*.hcl >/dev/null 2>&1; then
	echo "holdline.service needs /etc/holdline/linkd.hcl: run linkd init, or install the files that it wrote for this host."
fi
