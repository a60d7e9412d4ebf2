#!/bin/sh
# Records this tree's scenarios for TestGoldenScenarios: make record-scenarios runs it from the root.
# usage: scenarios.sh RELEASE WORK
# RELEASE is the last release's tree, which computes the results at the closed levels.
set -eu
root=$PWD
work=$(rm -rf "$2" && mkdir -p "$2" && cd "$2" && pwd)
. fsm/testdata/recorder/steps.sh
closed=$(level_of "$1")
to=$root/fsm/testdata/golden/scenarios

capturing .
capture_scenarios open
# Tests also set state directly. Run at the closed level, they set only what the release can read.
sed "s/^const MaxLevel = .*/const MaxLevel = $closed/" fsm/internal/state/level.go > "$work/capturing/fsm/internal/state/level.go"
capture_scenarios closed
selector .
choose open "$(level_of .)" "$work/open.gob.zst"
choose closed "$closed" "$work/closed.gob.zst"
choose closed $((closed - 1)) "$work/earlier.gob.zst"
recording "$1"
for file in closed earlier; do
	(cd "$work/recording" && RECORD_AGAIN=$work/$file.gob.zst go test -vet=off -count 1 -run '^TestRecordAgain$' -v ./fsm)
done
mkdir -p "$to" && mv "$work"/*.gob.zst "$to"
