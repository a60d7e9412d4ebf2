#!/bin/sh
# Before the package is removed or upgraded; deb ("remove") and rpm (0 packages will be left).
set -e

case $1 in
remove | 0)
	if [ -d /run/systemd/system ]; then
		systemctl stop holdline 'holdline@*' holdline-archive
		systemctl disable holdline holdline@.service holdline-archive
	fi
	;;
esac
