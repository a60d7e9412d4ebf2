#!/bin/sh
# Records a release's logs for TestGoldenRecordings: make record-release runs it from the root.
# usage: record.sh SOURCE WORK
# SOURCE is the release's tree. WORK keeps the captured logs, so a second run only selects again.
set -eu
root=$PWD
work=$(mkdir -p "$2" && cd "$2" && pwd)
. fsm/testdata/recorder/steps.sh
level=$(level_of "$1")
to=$root/fsm/testdata/golden/recorded$level
if [ -e "$to" ]; then
	echo "$to exists: a closed level is never recorded again" >&2
	exit 1
fi

capturing "$1"
packages=$(cd "$1" && go list ./linkd/...)
sim=$(echo "$packages" | grep '/sim$')
capture_scenarios fsm
# Logs around a gap differ in their data more than in the statements that they reach, so they get a selection of their own.
capture gaps -short -skip AtTheFirstLevel ./fsm/internal/calls/tracks ./fsm/internal/calls/streams
capture applications -short -skip 'Libraries|ClientModule' $(echo "$packages" | grep -E '/(appserver|subscriber)$')
for protocol in xml ber asterisk broadworks freeswitch; do
	(export SIM_PROTOCOL=$protocol && capture "sim-$protocol" -run "TestEveryProtocolAndClient/$protocol" "$sim")
done
capture sim-gaps -run 'IsReported|Island|CallIDReused|MessagesLost|Reconstructed' "$sim"

# The unchanged release computes the expected results.
recording "$1"
selector "$work/recording"
rm -rf "$work/selected" && mkdir "$work/selected"
for dir in "$work"/captured/*; do
	source=$(basename "$dir")
	choose "$source" "$level" "$work/selected/$source-$level.gob.zst"
done
choose fsm $((level - 1)) "$work/selected/fsm-$((level - 1)).gob.zst"
mv "$work/selected" "$to"
