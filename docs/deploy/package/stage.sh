#!/usr/bin/env bash
# Writes the generated parts of the packages into dist/: the manual, the man pages and the unit for
# further nodes on one host.
set -euo pipefail
cd "$(dirname "$0")/../../.."
mkdir -p dist/.doc dist/man

# The manual is the README and everything that its links lead to, so none of them is dead.
# The dot hides its Go files from the go command.
stage() {
	[ ! -e "dist/.doc/$1" ] || return 0
	cp -r --parents "$1" dist/.doc
	[[ $1 == *.md ]] || return 0
	local link
	for link in $(grep -oE '\]\([^)#: ]+[)#]' "$1" | sed 's/^..//; s/.$//'); do
		link=$(dirname "$1")/$link
		[ -e "$link" ] || continue # code that looks like a link; a Go test finds real dead ones
		stage "$(realpath --relative-to=. "$link")"
	done
}
stage docs/example
stage README.md

# A man page is one program's part of the command-line reference.
man_page() {
	local program=$1 section=$2 summary=$3 other=$4
	{
		printf '# %s %s "" Holdline\n\n# NAME\n\n%s - %s\n\n# DESCRIPTION\n' "${program^^}" "$section" "$program" "$summary"
		awk -v heading="## $program" '/^## /{own = $0 == heading; next} own' docs/reference/cli.md
		printf '\n# SEE ALSO\n\n%s, /usr/share/doc/holdline/README.md\n' "$other"
	} | go run github.com/cpuguy83/go-md2man/v2 | gzip -9n >"dist/man/$program.$section.gz"
}
man_page linkd 8 "run and set up a Holdline node" "linkctl(1)"
man_page linkctl 1 "operate a Holdline cluster" "linkd(8)"

sed 's|/etc/holdline/|&%i/|; s|^StateDirectory=holdline$|&-nodes/%i|; s|^Description=.*|& %i|' \
	docs/deploy/package/holdline.service >dist/holdline@.service
