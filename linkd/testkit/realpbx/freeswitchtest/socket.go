package freeswitchtest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"time"
)

// Socket is a connection to the event socket.
type Socket struct {
	net.Conn
	in *textproto.Reader
}

// Connect connects and logs in.
func Connect(address string) (*Socket, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	s := &Socket{conn, textproto.NewReader(bufio.NewReader(conn))}
	if reply, err := s.Ask("auth " + Password); !strings.HasPrefix(reply, "+OK") {
		conn.Close()
		return nil, fmt.Errorf("log in to the event socket: %q, %v", reply, err)
	}
	return s, nil
}

// Next returns the type of the next message, and its body or its Reply-Text.
func (s *Socket) Next() (kind, text string, err error) {
	_ = s.SetReadDeadline(time.Now().Add(time.Minute)) // a closed connection fails the read too
	h, err := s.in.ReadMIMEHeader()
	if err != nil {
		return "", "", err
	}
	length, _ := strconv.Atoi(h.Get("Content-Length")) // 0 if there is no body
	body := make([]byte, length)
	_, err = io.ReadFull(s.in.R, body)
	return h.Get("Content-Type"), h.Get("Reply-Text") + string(body), err
}

// Ask sends a command and returns its response. It drops the events before that.
func (s *Socket) Ask(command string) (string, error) {
	if _, err := io.WriteString(s, command+"\n\n"); err != nil {
		return "", err
	}
	for {
		if kind, text, err := s.Next(); err != nil || kind == "command/reply" || kind == "api/response" {
			return text, err
		}
	}
}
