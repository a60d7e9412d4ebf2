#!/bin/sh
# After the package was removed; deb says "purge" when nothing is to be kept.
set -e

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
fi
if [ "$1" = purge ]; then
	rm -rf /etc/holdline /var/lib/holdline /var/lib/holdline-nodes
fi
