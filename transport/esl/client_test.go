package esl

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// server is one connection of mod_event_socket: a queue that drops events when it is full. It needs a
// synctest bubble.
type server struct {
	conn    net.Conn
	queue   chan string
	answers map[string]string // by command
	gate    chan struct{}     // holds a token while events are not written

	mu       sync.Mutex
	commands []string
	number   int
	dropped  int // the number of the first dropped event
}

func frame(contentType, body string) string {
	return fmt.Sprintf("Content-Length: %d\nContent-Type: %s\n\n%s", len(body), contentType, body)
}

func serve(t *testing.T, greeting string, answers map[string]string) (*server, net.Conn) {
	here, there := net.Pipe()
	s := &server{conn: there, queue: make(chan string, serverQueue), answers: answers, gate: make(chan struct{}, 1)}
	go func() {
		_, _ = io.WriteString(there, greeting)
		for in, command := bufio.NewScanner(there), ""; in.Scan(); {
			if in.Text() != "" {
				command += in.Text() + "\n"
				continue
			}
			s.obey(strings.TrimSpace(command))
			command = ""
		}
	}()
	go func() {
		for {
			select {
			case s.gate <- struct{}{}:
				<-s.gate
			case <-t.Context().Done():
				return
			}
			select {
			case text := <-s.queue:
				_, _ = io.WriteString(there, text)
			case <-t.Context().Done():
				return
			}
		}
	}()
	return s, here
}

func (s *server) obey(command string) {
	s.mu.Lock()
	s.commands = append(s.commands, command)
	s.mu.Unlock()
	text := "Content-Type: command/reply\nReply-Text: +OK\n\n"
	switch answer, known := s.answers[command]; {
	case known:
		text = frame(typeResponse, answer)
	case command == "auth wrong":
		text = "Content-Type: command/reply\nReply-Text: -ERR invalid\n\n"
	case command == "api status":
		text = frame(typeResponse, "UP 0 years\nFreeSWITCH (Version 1.11.1 -release 64bit) is ready\n")
	case strings.HasPrefix(command, "sendevent CUSTOM\n"):
		s.fire("Event-Name: CUSTOM\n" + strings.TrimPrefix(command, "sendevent CUSTOM\n"))
	}
	_, _ = io.WriteString(s.conn, text)
}

func (s *server) fire(headers string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.number++
	select {
	case s.queue <- frame(typeEvent, fmt.Sprintf("Event-Sequence: %d\n%s\n\n", s.number, headers)):
	default:
		if s.dropped == 0 {
			s.dropped = s.number
		}
	}
}

const greeting = "Content-Type: auth/request\n\n"

// subscriber returns a client, and the events that it has delivered.
func subscriber(t *testing.T) (*server, *Client, *[]Event) {
	s, conn := serve(t, greeting, nil)
	events, headers := new([]Event), NewHeaders("Application")
	c, err := Open(t.Context(), conn, Options{
		Password: "right", Interests: []Interest{{Name: "CHANNEL_CREATE"}, {"CHANNEL_EXECUTE", "Application", []string{"bridge"}}, {Name: "sofia::register"}},
		Headers: func() Headers { return headers }, Event: func(e Event) { *events = append(*events, e) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return s, c, events
}

func TestLoginFailuresNameTheirCause(t *testing.T) {
	for _, x := range []struct {
		greeting, password string
		answers            map[string]string
		want               string
	}{
		{greeting, "wrong", nil, ErrPassword.Error()},
		{greeting, "a\n\napi status", nil, "line break"},
		{frame(typeRejection, "Access Denied, go away.\n"), "right", nil, ErrAddress.Error()},
		{"Asterisk Call Manager/9.0.0\r\n", "right", nil, "port is 8021"},
		{greeting, "right", map[string]string{"api status": "FreeSWITCH (Version 1) is not ready"}, "not ready"},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, conn := serve(t, x.greeting, x.answers)
			if _, err := Open(t.Context(), conn, Options{Password: x.password}); err == nil || !strings.Contains(err.Error(), x.want) {
				t.Errorf("got %v, want %s", err, x.want)
			}
		})
	}
}

func TestPausedServerAcceptsALogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, conn := serve(t, greeting, map[string]string{"api status": "FreeSWITCH (Version 1) is not ready", "api fsctl pause_check": "true"})
		c, err := Open(t.Context(), conn, Options{Password: "right"})
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	})
}

func TestOnlySelectedEventsAreRequestedAndDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c, events := subscriber(t)
		want := []string{
			"filter Event-Name CHANNEL_CREATE", "filter Application bridge", "filter Event-Subclass sofia::register", "filter Event-Subclass holdline::fence",
			"event plain CHANNEL_CREATE CHANNEL_EXECUTE CUSTOM sofia::register holdline::fence",
		}
		s.fire("Event-Name: CHANNEL_EXECUTE\nApplication: set")
		s.fire("Event-Name: CHANNEL_EXECUTE\nApplication: bridge")
		synctest.Wait()
		if !slices.Equal(s.commands[3:8], want) || len(*events) != 2 || (*events)[1]["Application"] != "bridge" || c.Version != "1.11.1" {
			t.Errorf("sent %q to version %s, and delivered %v", s.commands, c.Version, *events)
		}
	})
}

func TestConcurrentRequestsShareOneFence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c, events := subscriber(t)
		var passed []int
		synctest.Wait()
		s.gate <- struct{}{}
		s.fire("Event-Name: HEARTBEAT") // the writer has passed the gate for this one
		for _, tag := range []string{"first", "acme", "beta"} {
			_ = c.Fence(Name(tag), func(error) { passed = append(passed, len(*events)) })
		}
		<-s.gate
		synctest.Wait()
		if last := (*events)[len(*events)-1]; !slices.Equal(passed, []int{2, 3, 3}) || !last.Fences("acme") || !last.Fences("beta") || last.Fences("gamma") {
			t.Errorf("passed after %v of the events %v", passed, *events)
		}
	})
}

func TestFrozenEventQueueEndsTheConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c, _ := subscriber(t)
		if time.Sleep(time.Minute); c.Err() != nil {
			t.Fatal(c.Err())
		}
		s.gate <- struct{}{}
		if time.Sleep((silentBeats + 3) * beat); !errors.Is(c.Err(), ErrSilent) {
			t.Errorf("got %v", c.Err())
		}
	})
}

// Wherever the client's fence is in the server's full queue, or if it is dropped too, the delivered events
// are a prefix of those that were fired. A backlog that loses nothing must not end the connection.
func TestNoEventIsDeliveredAfterADroppedOne(t *testing.T) {
	for _, x := range []struct{ beforeFence, afterFence int }{
		{0, serverQueue + 9}, {maxUnfenced - 1, serverQueue}, {maxUnfenced, serverQueue}, {serverQueue + 9, 9}, {maxUnfenced - 9, 9},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, c, events := subscriber(t)
			synctest.Wait()
			s.gate <- struct{}{}
			fire := func(n int) {
				for range n {
					s.fire("Event-Name: CHANNEL_CREATE")
				}
				synctest.Wait()
			}
			fire(1) // the writer has passed the gate for this one
			fire(x.beforeFence)
			_ = c.Fence(Name("a"), func(error) {})
			synctest.Wait()
			fire(x.afterFence)
			<-s.gate
			synctest.Wait()
			fire(9)
			for i, e := range *events {
				if e.Sequence() != int64(i+1) {
					t.Fatalf("%+v: event %d was delivered in place of %d", x, e.Sequence(), i+1)
				}
			}
			if errors.Is(c.Err(), ErrBehind) != (s.dropped != 0) {
				t.Errorf("%+v: the first dropped event is %d, and the client reports %v", x, s.dropped, c.Err())
			}
		})
	}
}

func TestListsDoNotRelyOnTheCoreTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		profile := "<profile>\n<name>internal</name>\n</profile>\n"
		_, conn := serve(t, greeting, map[string]string{
			"api sofia xmlstatus":                      "<alias>\n<name>acme.test</name>\n</alias>\n" + profile + profile,
			"api sofia xmlstatus profile internal reg": "<registration>\n <call-id>a<&b</call-id>\n <user>101@acme.test</user>\n",
			"api show channels as json":                `{"row_count":1,"rows":[{"uuid":"dead"}]}`,
			"api uuid_dump dead":                       "-ERR No such channel!\n",
			"api uuid_dump unlisted":                   "Unique-ID: unlisted\n\n",
		})
		c, err := Open(t.Context(), conn, Options{Password: "right"})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if got, err := c.Registrations(t.Context()); err != nil || !slices.Equal(got, []Registration{{"101", "acme.test", "a<&b"}}) {
			t.Errorf("registrations: %v, %v", got, err)
		}
		if got, err := c.Channels(t.Context(), NewHeaders("Unique-ID"), []string{"unlisted", "a b"}); err != nil || len(got) != 1 || got[0]["Unique-ID"] != "unlisted" {
			t.Errorf("channels: %v, %v", got, err)
		}
	})
}
