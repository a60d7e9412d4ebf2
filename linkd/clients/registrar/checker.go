package registrar

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/emiago/sipgo/sip"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
)

const (
	// checksAtOnce is how many targets are asked at a time.
	checksAtOnce = 32
	// checksForOne is how many of them one may have asked, or who asks for silent ones would keep
	// others from an answer.
	checksForOne = checksAtOnce / 2
	// checksKept is how many answers are remembered.
	checksKept = 4096
	// askAgain is when a datagram is first repeated (RFC 3261, T1).
	askAgain = 500 * time.Millisecond
)

// CheckOptions say which SIP URIs a node may ask whether they can take a call.
type CheckOptions struct {
	Targets   []string      `hcl:"targets,required" form:"prefix"`
	TimeLimit time.Duration `hcl:"time_limit" range:"100ms..30s" default:"2s"`
	Keep      time.Duration `hcl:"keep" range:"1s..10m" default:"5s"` // an answer counts for so long
}

// Checker finds out whether SIP URIs can take a call. It asks each phone seldom, few at a time,
// and none but those at the addresses that it may ask.
type Checker struct {
	o     CheckOptions
	ask   func(ctx context.Context, t target, u *sip.Uri) error
	slots chan struct{}

	mu     sync.Mutex
	kept   *lru.Cache[target, *verdict]
	shares *lru.Cache[string, chan struct{}] // by requester
}

// target is who is asked: URIs that differ in other things lead to the same phone.
type target struct {
	sipnet.Peer
	user string
}

// verdict is what came of asking: the other fields count once done is closed.
type verdict struct {
	done chan struct{}
	err  error
	at   time.Time
}

// NewChecker makes a checker.
func NewChecker(o CheckOptions) *Checker {
	c := &Checker{o: o, slots: make(chan struct{}, checksAtOnce)}
	c.ask = options
	c.kept, _ = lru.New[target, *verdict](checksKept) // fails for sizes below 1 only
	c.shares, _ = lru.New[string, chan struct{}](checksKept)
	return c
}

// Answers tells somebody whether a SIP URI can take a call now, and if not, why. It may wait for the
// time limit until the URI is asked, and again for its answer.
func (c *Checker) Answers(ctx context.Context, who, uri string) (ok bool, why string) {
	v, err := c.find(ctx, who, uri)
	if err != nil {
		return false, err.Error()
	}
	select {
	case <-v.done:
	case <-ctx.Done():
		return false, "the request was cancelled before the URI responded"
	}
	if v.err != nil {
		return false, v.err.Error()
	}
	return true, ""
}

// find gives the verdict that counts for a URI. If there is none, it asks.
func (c *Checker) find(ctx context.Context, who, uri string) (*verdict, error) {
	waiting, cancel := context.WithTimeout(ctx, c.o.TimeLimit)
	defer cancel()
	t, u, err := c.target(waiting, uri)
	if err != nil {
		return nil, err
	}
	if v, _ := c.verdict(t, false); v != nil {
		return v, nil
	}
	// Nobody waits for one who has no slot yet: others may have theirs sooner.
	for _, slots := range []chan struct{}{c.share(who), c.slots} {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-waiting.Done():
			return nil, errors.New("too many URI checks are in progress: try again later")
		}
	}
	v, mine := c.verdict(t, true)
	if mine {
		// Others wait for the answer, too: it doesn't end with who asked first.
		asking, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.o.TimeLimit)
		defer cancel()
		v.err = c.outcome(asking, c.ask(asking, t, u))
		v.at = time.Now()
		close(v.done)
	}
	return v, nil
}

// share is the slots that one who wants to know may take.
func (c *Checker) share(who string) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.shares.Get(who); ok {
		return old
	}
	share := make(chan struct{}, checksForOne)
	c.shares.Add(who, share)
	return share
}

// verdict is the one that counts for a target. If there is none, it may begin one, which is then the
// caller's to find out.
func (c *Checker) verdict(t target, begin bool) (v *verdict, mine bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if v, ok := c.kept.Get(t); ok {
		select {
		case <-v.done:
			if time.Since(v.at) < c.o.Keep {
				return v, false
			}
		default:
			return v, false
		}
	}
	if !begin {
		return nil, false
	}
	v = &verdict{done: make(chan struct{})}
	c.kept.Add(t, v)
	return v, true
}

// outcome says what an error means to who wants to call.
func (c *Checker) outcome(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded) || ctx.Err() != nil:
		return fmt.Errorf("no response within %s", c.o.TimeLimit)
	case errors.Is(err, syscall.ECONNREFUSED):
		return errors.New("connection refused")
	default:
		return err
	}
}

// target is where a URI leads, if that may be asked.
func (c *Checker) target(ctx context.Context, uri string) (t target, u *sip.Uri, err error) {
	u = new(sip.Uri)
	bad := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`<>"`, r) }
	if err := sip.ParseUri(uri, u); err != nil || u.Host == "" || u.Scheme != "sip" && u.Scheme != "sips" || strings.ContainsFunc(uri, bad) {
		return t, nil, fmt.Errorf("%.100q is not a SIP URI: use the form sip:1000@10.0.0.5", uri)
	}
	t.user, _, _ = strings.Cut(u.User, ";")
	text, _ := param(u, "transport")
	switch t.Transport = strings.ToLower(text); {
	case u.IsEncrypted():
		t.Transport = "tls"
	case t.Transport == "":
		t.Transport = "udp"
	case t.Transport != "udp" && t.Transport != "tcp" && t.Transport != "tls":
		return t, nil, fmt.Errorf("unsupported transport %.20q: use udp, tcp or tls", text)
	}
	port := u.Port
	if port == 0 {
		port = 5060
		if t.Transport == "tls" {
			port = 5061
		}
	}
	all, err := net.DefaultResolver.LookupNetIP(ctx, "ip", strings.Trim(u.Host, "[]"))
	if err != nil {
		return t, nil, fmt.Errorf("resolve the host: %w", err)
	}
	for _, ip := range all {
		if ip = ip.Unmap(); within(c.o.Targets, ip) {
			t.Address = netip.AddrPortFrom(ip, uint16(port))
			return t, u, nil
		}
	}
	return t, nil, fmt.Errorf("%s is not an allowed target: add it to sip_check", u.Host)
}

// options asks with OPTIONS, which is answered as an INVITE would be (RFC 3261, 11.2).
func options(ctx context.Context, t target, u *sip.Uri) error {
	network := "tcp"
	if t.Transport == "udp" {
		network = "udp"
	}
	nc, err := new(net.Dialer).DialContext(ctx, network, t.Address.String())
	if err != nil {
		return fmt.Errorf("cannot connect: %w", err)
	}
	defer nc.Close()
	if t.Transport == "tls" { // it is entrusted with nothing, so that any certificate will do
		nc = tls.Client(nc, &tls.Config{InsecureSkipVerify: true})
	}
	return exchange(ctx, nc, t.Transport, u)
}

// exchange asks, and waits for the final answer.
func exchange(ctx context.Context, nc net.Conn, transport string, u *sip.Uri) error {
	deadline, _ := ctx.Deadline()
	_ = nc.SetDeadline(deadline)
	id := sip.GenerateTagN(20)
	text := request(nc.LocalAddr().String(), transport, u, id)
	if transport == "udp" {
		for after := askAgain; after < time.Until(deadline); after = 2*after + askAgain {
			defer time.AfterFunc(after, func() { _, _ = nc.Write(text) }).Stop()
		}
	}
	if _, err := nc.Write(text); err != nil {
		return fmt.Errorf("cannot send OPTIONS: %w", err)
	}
	parser := sip.NewParser()
	stream := parser.NewSIPStream()
	defer stream.Close()
	var answer *sip.Response
	take := func(m sip.Message) {
		if r, ok := m.(*sip.Response); ok && !r.IsProvisional() && r.CallID() != nil && r.CallID().Value() == id {
			answer = r
		}
	}
	for buf := make([]byte, 64<<10); answer == nil; {
		n, err := nc.Read(buf)
		if err != nil {
			return fmt.Errorf("no response: %w", err)
		}
		if transport != "udp" {
			err = stream.ParseSIPStream(buf[:n], take)
		} else if m, bad := parser.ParseSIP(buf[:n]); bad == nil {
			take(m)
		}
		if err != nil && !errors.Is(err, sip.ErrParseSipPartial) {
			return fmt.Errorf("the response is not SIP: %w", err)
		}
	}
	if !answer.IsSuccess() {
		return fmt.Errorf("it responded with %d %s", answer.StatusCode, answer.Reason)
	}
	return nil
}

func request(from, transport string, u *sip.Uri, id string) []byte {
	return []byte(strings.Join([]string{
		"OPTIONS " + u.String() + " SIP/2.0",
		fmt.Sprintf("Via: SIP/2.0/%s %s;branch=%s;rport", strings.ToUpper(transport), from, sip.GenerateBranch()),
		"Max-Forwards: 70",
		fmt.Sprintf("From: <sip:holdline@%s>;tag=%s", from, sip.GenerateTagN(8)),
		"To: <" + u.String() + ">", "Call-ID: " + id, "CSeq: 1 OPTIONS", "Accept: application/sdp", "Content-Length: 0", "", "",
	}, "\r\n"))
}
