package overlay

// edit changes the one place of a file under GOROOT/src that has the text old. An edit adds no line, so
// that a stack trace still matches the installed source. In new, $0 stands for old.
type edit struct{ file, old, new string }

// edits call the functions of testdata/turns.go.
var edits = []edit{
	// One goroutine of a bubble has the turn.
	{"runtime/runtime2.go", "bubble  *synctestBubble\n", "bubble  *synctestBubble; stream uint64\n"},
	{"runtime/synctest.go", "type synctestBubble struct {", "$0 turns;"},
	{"runtime/synctest.go", "\tgp.bubble = bubble\n\tdefer", "\tgp.bubble = bubble; bubble.begin(gp); defer bubble.end()\n\tdefer"},
	{"runtime/proc.go", "func runqput(pp *p, gp *g, next bool) {", "$0 if awaitsTurn(gp) { return }"},
	{"runtime/proc.go", "// Schedule it back, never returns.\n\t\t}\n\t}", "$0; bubble.parked(gp)"},
	{"runtime/proc.go", "\tgdestroy(gp)\n\tschedule()", "\tb := gp.bubble; gdestroy(gp); b.endTurn(gp)\n\tschedule()"},
	{"runtime/proc.go", "func Gosched() {", "$0 if getg().bubble != nil { mcall(yieldTurn); return }"},
	{"runtime/coro.go", "setGNoWB(&mp.curg, gnext)", "$0; if bubble != nil { bubble.turn.set(gnext) }"},
	{"sync/mutex.go", "func (m *Mutex) Lock() {", "func runtime_mayYield(); $0 runtime_mayYield()"},

	// Each goroutine has its own random stream. Maps read it without advancing it, so that further log
	// lines change nothing.
	{"runtime/proc.go", "newg.bubble = callergp.bubble", "$0; newg.stream = ^callergp.draw()"},
	{"runtime/rand.go", "func rand() uint64 {", "$0 if true { return scramble(^getg().stream) }"},
	{"runtime/rand.go", "\tglobalRand.state.Init(*seed)", "clear(seed[:]); $0"},
	{"math/rand/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.draw\n"},
	{"math/rand/v2/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.draw\n"},
	{"os/tempfile.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.draw\n"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(draw())"},
	{"runtime/time.go", "\t\tgp.bubble = bubble\n", "\t\tgp.bubble = bubble; gp.stream = bubble.root.draw()\n"},
	{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "draw() % uint64(norder+1)"},

	// Addresses decide nothing. select arms its timers in the order in which their channels were made, and a
	// map of up to 896 keys is filled in the order of insertion.
	{"runtime/select.go", "return uintptr(unsafe.Pointer(c))", "return c.serial"},
	{"runtime/chan.go", "\tlock mutex\n}", "\tlock mutex; serial uintptr\n}"},
	{"runtime/chan.go", "\tc.elemtype = elem\n", "channels++; c.serial = channels; $0"},
	{"internal/runtime/maps/table.go", "offset: uint64(hash) & mask,", "offset: 0,"},

	// The collector does not empty a sync.Pool, and a mutex measures starvation in virtual time.
	{"runtime/mgc.go", "if poolcleanup != nil {", "if false {"},
	{"runtime/sema.go", "func internal_sync_nanotime() int64 {\n\treturn nanotime()", "func internal_sync_nanotime() int64 {\n\treturn time_runtimeNano()"},
}
