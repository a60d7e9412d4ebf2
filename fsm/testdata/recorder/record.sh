#!/bin/sh
# Records a release's logs for TestGoldenRecordings: make record-release runs it from the root.
# usage: record.sh SOURCE WORK
# SOURCE is the release's tree. WORK keeps the captured logs, so a second run only selects again.
set -eu
root=$PWD
mkdir -p "$2"
work=$(cd "$2" && pwd)
level=$(sed -n 's/^const MaxLevel = //p' "$1/fsm/internal/state/level.go")
to=$root/fsm/testdata/golden/recorded$level
if [ -e "$to" ]; then
	echo "$to exists: a closed level is never recorded again" >&2
	exit 1
fi

# The release's tests run with capture.go, and the unchanged release computes the expected results.
rm -rf "$work/capturing" "$work/selecting" "$work/selected"
cp -R "$1" "$work/capturing"
cp -R "$1" "$work/selecting"
machine=fsm/internal/machine
sed 's/^func (m \*Machine) Apply(/func (m *Machine) apply(/' "$1/$machine/machine.go" > "$work/capturing/$machine/machine.go"
cp fsm/testdata/recorder/capture.go "$work/capturing/$machine/"
cp fsm/record_test.go fsm/recorded_test.go "$work/selecting/fsm/"

# capture SOURCE ARGUMENTS runs go test. A failed test's log is as good as any other.
capture() {
	dir=$work/captured/$1
	shift
	[ -d "$dir" ] && return
	rm -rf "$dir.tmp" && mkdir -p "$dir.tmp"
	RECORD_FROM=$dir.tmp go test -vet=off -count 1 -timeout 30m "$@" | grep -E '^(ok|FAIL|--- FAIL|panic)' || true
	ls "$dir.tmp"/*.gob > /dev/null
	mv "$dir.tmp" "$dir"
}
cd "$work/capturing"
sim=$(go list ./linkd/... | grep '/sim$')
HOLDLINE_TEST_HIGHEST_LEVEL=1 capture fsm -short -skip '^Fuzz|Golden|EqualLogs|Pure' ./fsm/...
unset HOLDLINE_TEST_HIGHEST_LEVEL
capture applications -short $(go list ./linkd/... | grep -E '/(appserver|subscriber)$')
capture links -short -skip "$SKIP" ./linkd/links
for protocol in xml ber asterisk broadworks; do
	capture "sim-$protocol" -run "TestEveryProtocolAndClient/$protocol" "$sim"
done
capture sim-gaps -run 'IsReported|Island|CallIDReused|MessagesLost|Reconstructed' "$sim"

cd "$work/selecting"
go test -vet=off -c -coverpkg ./fsm/internal/... -o "$work/select.test" ./fsm
mkdir "$work/selected"
# record SOURCE LEVEL selects among a source's logs, at a feature level.
record() {
	RECORD_FROM=$work/captured/$1 RECORD_LEVEL=$2 RECORD_TO=$work/selected/$1-$2.gob.zst \
		"$work/select.test" -test.run '^TestRecordRelease$' -test.v
}
for dir in "$work"/captured/*; do
	source=$(basename "$dir")
	record "$source" "$level"
	[ "$source" = links ] || record "$source" $((level - 1)) # the link tests' logs are the longest
done
mv "$work/selected" "$to"
