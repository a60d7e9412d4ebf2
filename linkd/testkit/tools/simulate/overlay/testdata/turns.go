// The overlay adds this file to package runtime. It is under testdata because it compiles only there.

package runtime

import _ "unsafe" // for go:linkname

// turns lets one goroutine of a bubble run at a time. There is only one P, so it needs no lock.
type turns struct {
	turn    guintptr // the goroutine that may run; 0 while all are blocked
	queue   gList    // the other runnable goroutines, sorted by their streams
	yieldIn uint64   // one Lock in so many ends the turn; 0: none
	count   uint64   // of the turns so far
	digest  uint64   // of their goroutines and virtual times
}

// channels counts the channels that were made.
var channels uintptr

// scramble is the output function of SplitMix64.
//
//go:nosplit
func scramble(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// draw advances the goroutine's random stream.
func (gp *g) draw() uint64 {
	gp.stream = scramble(gp.stream + 0x9e3779b97f4a7c15)
	return gp.stream
}

//go:linkname draw
func draw() uint64 { return getg().draw() }

// numberIn returns the decimal value of an environment variable, or 0 if it is not set.
func numberIn(variable string) (n uint64) {
	for _, digit := range gogetenv(variable) {
		n = 10*n + uint64(digit-'0')
	}
	return n
}

func (b *synctestBubble) begin(root *g) {
	if gomaxprocs != 1 {
		throw("a seeded bubble needs GOMAXPROCS=1")
	}
	root.stream = numberIn("BUBBLE_SEED") + b.id - 1
	b.yieldIn = numberIn("BUBBLE_YIELD")
	b.turn.set(root)
}

func (b *synctestBubble) end() { println("bubble digest:", b.count, "turns,", hex(b.digest)) }

// awaitsTurn queues a goroutine that has become runnable. It returns false if the scheduler is to run it.
func awaitsTurn(gp *g) bool {
	b := gp.bubble
	if b == nil || b.turn.ptr() == gp {
		return false
	}
	b.enqueue(gp)
	b.endTurn(nil)
	return true
}

// enqueue ranks a goroutine by its own stream, so the order in which several are woken does not matter.
func (b *synctestBubble) enqueue(gp *g) {
	rank := gp.draw()
	at := &b.queue.head
	for *at != 0 && at.ptr().stream < rank {
		at = &at.ptr().schedlink
	}
	gp.schedlink = *at
	at.set(gp)
	b.queue.size++
}

// endTurn starts the next goroutine if gp has the turn. With nil, it does so if none has it.
func (b *synctestBubble) endTurn(gp *g) {
	if b == nil || b.turn.ptr() != gp {
		return
	}
	next := b.queue.pop()
	b.turn.set(next)
	if next == nil {
		return
	}
	b.count++
	b.digest = scramble(b.digest^next.stream) + uint64(b.now)
	runqput(getg().m.p.ptr(), next, false)
}

// parked ends a turn, unless the goroutine waits for one of the collector's semaphores. The runtime takes a
// goroutine out of its bubble for the collector's other waits.
func (b *synctestBubble) parked(gp *g) {
	if gp.waitreason != waitReasonSemacquire {
		b.endTurn(gp)
	}
}

// yieldTurn is Gosched inside a bubble. It runs on g0.
func yieldTurn(gp *g) {
	casgstatus(gp, _Grunning, _Grunnable)
	dropg()
	gp.bubble.enqueue(gp)
	gp.bubble.endTurn(gp)
	schedule()
}

//go:linkname sync_mayYield sync.runtime_mayYield
func sync_mayYield() {
	b := getg().bubble
	if b != nil && b.yieldIn > 0 && draw()%b.yieldIn == 0 {
		Gosched()
	}
}
