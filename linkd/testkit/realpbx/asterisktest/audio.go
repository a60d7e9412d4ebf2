package asterisktest

import (
	"encoding/binary"
	"fmt"
	"math"
	"net"
	"strings"
	"time"
)

// Sounds are pure tones, so that a test can tell from the audio who or what is heard.

const rate = 8000 // samples per second

// audio is a phone's RTP socket. It talks in its latest call.
type audio struct {
	conn  *net.UDPConn
	far   *net.UDPAddr
	heard []int16
}

// ulawTone is a tone in G.711 µ-law. A whole number of periods fits into 20 ms if hz is a multiple of 50.
func ulawTone(hz float64, d time.Duration) []byte {
	out := make([]byte, int(d.Seconds()*rate))
	for i := range out {
		sample, sign := int(6000*math.Sin(2*math.Pi*hz*float64(i)/rate)), byte(0)
		if sample < 0 {
			sample, sign = -sample, 0x80
		}
		exponent := 0
		for sample += 0x84; sample>>(exponent+8) != 0; exponent++ {
		}
		out[i] = ^(sign | byte(exponent)<<4 | byte(sample>>(exponent+3))&0xf)
	}
	return out
}

func linear(u byte) int16 {
	u = ^u
	sample := (int16(u&0xf)<<3+0x84)<<(u>>4&7) - 0x84
	if u&0x80 != 0 {
		return -sample
	}
	return sample
}

// ToneTime is how much of some audio has a tone in it, in steps of 20 ms.
func ToneTime(samples []int16, hz float64) (d time.Duration) {
	const block = rate / 50
	for ; len(samples) >= block; samples = samples[block:] {
		var re, im float64
		for i, s := range samples[:block] {
			sin, cos := math.Sincos(2 * math.Pi * hz * float64(i) / rate)
			re, im = re+float64(s)*cos, im+float64(s)*sin
		}
		if 2*math.Hypot(re, im)/block > 3000 { // half of a tone's amplitude
			d += 20 * time.Millisecond
		}
	}
	return d
}

// Talk has the phone send a tone in its calls from now on, and listen.
func (p *Phone) Talk(hz float64) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		p.fail("phone %s: open an RTP port: %v", p.name, err)
	}
	a := &audio{conn: conn}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.audio = a
	closed := make(chan struct{})
	p.reading.Go(func() {
		defer close(closed)
		for buf := make([]byte, 2048); ; {
			n, err := conn.Read(buf)
			if err != nil {
				return
			}
			p.mu.Lock()
			for _, u := range buf[min(12, n):n] {
				a.heard = append(a.heard, linear(u))
			}
			p.mu.Unlock()
		}
	})
	p.reading.Go(func() {
		packet := append([]byte{0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, ulawTone(hz, 20*time.Millisecond)...)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for n := uint32(0); ; n++ {
			select {
			case <-closed:
				return
			case <-tick.C:
			}
			binary.BigEndian.PutUint16(packet[2:], uint16(n))
			binary.BigEndian.PutUint32(packet[4:], n*rate/50)
			p.mu.Lock()
			if a.far != nil && len(p.live()) > 0 {
				_, _ = conn.WriteToUDP(packet, a.far) // a lost packet is a gap in the tone
			}
			p.mu.Unlock()
		}
	})
}

// Heard returns the audio that the phone has received since the last call of Heard.
func (p *Phone) Heard() (samples []int16) {
	p.mu.Lock()
	defer p.mu.Unlock()
	samples, p.audio.heard = p.audio.heard, nil
	return samples
}

// mediaPort is where the phone receives audio. Nothing listens there unless it talks.
func (p *Phone) mediaPort() int {
	if p.audio == nil {
		return 30000 + p.port%10000
	}
	return p.audio.conn.LocalAddr().(*net.UDPAddr).Port
}

// noteMedia takes Asterisk's RTP port from a SIP message.
func (p *Phone) noteMedia(text string) {
	port := 0
	if _, media, ok := strings.Cut(text, "m=audio "); ok && p.audio != nil {
		if _, err := fmt.Sscan(media, &port); err == nil {
			p.audio.far = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}
		}
	}
}

// AwaitDigits waits until the phone's calls have received exactly some digits.
func (p *Phone) AwaitDigits(want string) {
	p.Await("it has received the digits "+want, func(legs []*Leg) bool {
		var got strings.Builder
		for _, l := range legs {
			got.WriteString(l.digits)
		}
		return got.String() == want
	})
}

// Press sends a DTMF digit by SIP INFO.
func (l *Leg) Press(digit rune) {
	l.do(func() { l.ask("INFO", "", fmt.Sprintf("Signal=%c\r\nDuration=100\r\n", digit)) })
}

// Header is a header of the INVITE of a call that the phone received. Its name is in lower case.
func (l *Leg) Header(name string) (value string) {
	l.do(func() { value = l.invite[name] })
	return value
}

// CallAs dials with a caller ID, as a trunk does.
func (p *Phone) CallAs(number, to string) *Leg {
	return p.invite(to, fmt.Sprintf("P-Asserted-Identity: <sip:%s@127.0.0.1>\r\n", number))
}
