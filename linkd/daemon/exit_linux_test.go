package daemon

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// The environment of a child that is a faulty node: the switch that it is connected to, and its own port.
const (
	envSwitch = "HOLDLINE_FATAL_SWITCH"
	envListen = "HOLDLINE_FATAL_LISTEN"
)

// faultyNode is a process with a listener, whose address it writes to its standard output,
// and a link to a switch. When the switch says something it turns out to be faulty.
func faultyNode(address string) error {
	port, err := net.Listen("tcp", os.Getenv(envListen))
	if err != nil {
		return err
	}
	link, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(os.Stdout, port.Addr().String()+"\n"); err != nil {
		return err
	}
	if _, err := link.Read(make([]byte, 1)); err != nil {
		return err
	}
	e := newExit(hclog.New(&hclog.LoggerOptions{Output: os.Stderr}), nil)
	e.fatal(errors.New("the disk hangs"))
	return errors.New("fatal returned")
}

// A faulty node resets its links, closes its listeners, says why and ends: also when nobody
// reads what it says.
func TestFatalErrorExitsAtOnce(t *testing.T) {
	if address := os.Getenv(envSwitch); address != "" {
		t.Fatal(faultyNode(address))
	}
	for _, heard := range []bool{true, false} {
		sw, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer sw.Close()
		said, log, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer said.Close()
		if !heard { // the pipe is full, and the log waits for ever
			if err := fill(log); err != nil {
				t.Fatal(err)
			}
		}
		node := exec.Command(os.Args[0], "-test.run=^TestFatalErrorExitsAtOnce$")
		node.Env = append(os.Environ(), envSwitch+"="+sw.Addr().String(), envListen+"="+loopback.Address(t))
		node.Stderr = log
		out, err := node.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		log.Close()
		link, err := sw.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer link.Close()
		var address [64]byte
		n, err := out.Read(address[:])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := link.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
		if _, err := link.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the link ended with %v, not reset", err)
		}
		// The link is reset after the listeners are closed, and long before the process is gone.
		if c, err := net.Dial("tcp", strings.TrimSpace(string(address[:n]))); err == nil {
			c.Close()
			t.Error("the node still listens")
		}
		if err := node.Wait(); node.ProcessState.ExitCode() != 1 {
			t.Errorf("the node ended with %v", err)
		}
		if heard {
			if text, err := io.ReadAll(said); err != nil || strings.Count(string(text), "\n") != 1 || !strings.Contains(string(text), "the disk hangs") {
				t.Errorf("it said %q: %v", text, err)
			}
		}
	}
}

// fill writes to a pipe until nothing more goes in.
func fill(pipe *os.File) error {
	fd := int(pipe.Fd())
	if err := syscall.SetNonblock(fd, true); err != nil {
		return err
	}
	for size := 4096; size > 0; {
		if _, err := syscall.Write(fd, make([]byte, size)); err != nil {
			size /= 2
		}
	}
	return syscall.SetNonblock(fd, false)
}
