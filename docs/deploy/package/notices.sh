#!/usr/bin/env bash
# Prints the licences and notices of the modules that the programs link for GOOS and GOARCH.
# usage: notices.sh GO-LICENSES, from the root
set -euo pipefail
export CGO_ENABLED=0 LC_ALL=C
GOROOT=$(go env GOROOT)
export GOROOT # go-licenses recognises the standard library by it
work=$(mktemp -d)
trap 'chmod -R u+w "$work" && rm -rf "$work"' EXIT

# It fails if a licence is missing, unknown or forbidden.
"$1" save ./cmd/... --ignore "$(go list -m)" --save_path "$work/saved"
modules=$(go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}{{end}}{{end}}' ./cmd/... | sort -u)

section() {
	printf '\n======== %s ========\n\n' "$1"
	cat "$2"
}

cat <<END
Third-party notices

Holdline's programs contain Go's standard library, uPlot, Idiomorph and the modules below, unchanged.
Each module's source code, including that under the Mozilla Public License 2.0, is
available under its licence at https://MODULE, or with "go mod download MODULE@VERSION".

$modules
END
# Some distributions move Go's licence. golang.org/x/sys has the same text.
section "Go $(go env GOVERSION)" "$(go list -m -f '{{.Dir}}' golang.org/x/sys)/LICENSE"
section "uPlot, in the web UI" linkd/operator/webui/files/uplot.LICENSE
section "Idiomorph, in the web UI" linkd/operator/webui/files/idiomorph.LICENSE
cd "$work/saved"
find . -type f | grep -iE '/((un)?licen[cs]e|copying|notice)[^/]*$' | sort | while read -r file; do
	section "${file#./}" "$file"
done
