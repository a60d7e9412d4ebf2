# The steps that record.sh and scenarios.sh share. They set root and work.

# capturing TREE copies a source tree to $work/capturing, where tests write the logs that they apply.
capturing() {
	rm -rf "$work/capturing" && mkdir "$work/capturing"
	tar -c -C "$1" --exclude ./bin --exclude ./.git . | tar -x -C "$work/capturing"
	machine=fsm/internal/machine
	sed 's/^func (m \*Machine) Apply(/func (m *Machine) apply(/' "$1/$machine/machine.go" > "$work/capturing/$machine/machine.go"
	cp "$root/fsm/testdata/recorder/capture.go" "$work/capturing/$machine/"
}

# capture SOURCE ARGUMENTS runs go test there, unless it has run. A failed test's log is as good as any other.
capture() (
	dir=$work/captured/$1
	shift
	[ -d "$dir" ] && return
	rm -rf "$dir.tmp" && mkdir -p "$dir.tmp"
	cd "$work/capturing"
	RECORD_FROM=$dir.tmp go test -vet=off -count 1 -timeout 30m "$@" | grep -E '^(ok|FAIL|--- FAIL|panic)' || true
	ls "$dir.tmp"/*.gob > /dev/null
	mv "$dir.tmp" "$dir"
)

# capture_scenarios SOURCE captures the state machine's own tests.
capture_scenarios() (
	capture "$1" -short -skip '^Fuzz|Golden|EqualLogs|Pure|AtTheFirstLevel' ./fsm/...
)

# recording RELEASE copies a release to $work/recording, with this tree's recorder and its own fsm.
recording() {
	rm -rf "$work/recording"
	cp -R "$1" "$work/recording"
	cp "$root/fsm/record_test.go" "$root/fsm/recorded_test.go" "$work/recording/fsm/"
}

# selector TREE compiles the program for choose.
selector() (
	cd "$1" && go test -vet=off -c -coverpkg ./fsm/internal/... -o "$work/select.test" ./fsm
)

# choose SOURCE LEVEL FILE selects among a source's logs, and records them at a feature level.
choose() {
	RECORD_FROM=$work/captured/$1 RECORD_LEVEL=$2 RECORD_TO=$3 "$work/select.test" -test.run '^TestRecordRelease$' -test.v
}

# level_of TREE prints a tree's highest feature level.
level_of() {
	sed -n 's/^const MaxLevel = //p' "$1/fsm/internal/state/level.go"
}
