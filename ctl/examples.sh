#!/usr/bin/env bash
# Runs each example of docs/guides/linkctl.md on the demo's cluster, and puts its output into the page.
# linkd and linkctl must be in the path, and the demo's ports free.
set -eu
page=$(dirname "$0")/../docs/guides/linkctl.md
dir=$(mktemp -d)

linkd dev >"$dir/demo" 2>&1 &
trap 'kill $!; wait; rm -r "$dir"' EXIT
until grep -q 'export LINKCTL_ENDPOINTS' "$dir/demo"; do
	kill -0 $!
	sleep 1
done
eval "$(grep 'export LINKCTL_ENDPOINTS' "$dir/demo")"
sleep 50 # calls end, and the state is hashed
curl --fail --silent --noproxy '*' --request POST http://localhost:7700/demo/kill
sleep 20 # the killed leader returns

output=
while IFS= read -r line; do
	[ "$line" != '```' ] || output=
	[ -n "$output" ] || printf '%s\n' "$line"
	if [[ $line == '$ linkctl '* ]]; then
		output=1
		eval "${line#$ }" </dev/null 2>&1 || { echo "failed: $line" >&2; exit 1; }
	fi
done <"$page" >"$dir/page"
cp "$dir/page" "$page"
