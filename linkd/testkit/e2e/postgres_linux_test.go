package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// postgres is a private server that listens only on a Unix socket.
type postgres struct {
	t        *testing.T
	bin, dir string
	owner    *syscall.Credential // nil: this process's
	server   *exec.Cmd
	exited   chan struct{}
}

func startPostgres(t *testing.T) *postgres {
	p := &postgres{t: t, bin: os.Getenv("POSTGRES_BIN")}
	if p.bin == "" {
		t.Skip("needs PostgreSQL: run make test-archive")
	}
	var err error
	p.dir, err = os.MkdirTemp("", "pg") // only its owner can reach a t.TempDir
	if err == nil && os.Getuid() == 0 { // the server refuses to run as root
		const nobody = 65534
		p.owner = &syscall.Credential{Uid: nobody, Gid: nobody}
		err = os.Chown(p.dir, nobody, nobody)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(p.dir) })
	out, err := p.command("initdb", "-D", "data", "-U", "holdline", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync").CombinedOutput()
	if err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	t.Cleanup(func() { p.stop(syscall.SIGQUIT) })
	p.start()
	return p
}

func (p *postgres) command(program string, args ...string) *exec.Cmd {
	c := exec.Command(filepath.Join(p.bin, program), args...)
	c.Dir, c.SysProcAttr = p.dir, &syscall.SysProcAttr{Credential: p.owner}
	return c
}

// start repeats its attempt while the backends of a killed server still run.
func (p *postgres) start() {
	launch := func() {
		server, exited := p.command("postgres", "-D", "data", "-k", p.dir, "-p", "5432", "-c", "listen_addresses="), make(chan struct{})
		if err := server.Start(); err != nil {
			p.t.Fatal(err)
		}
		p.server, p.exited = server, exited
		go func() {
			_ = server.Wait()
			close(exited)
		}()
	}
	launch()
	slowly(p.t, "PostgreSQL", func() bool {
		select {
		case <-p.exited:
			launch()
		default:
		}
		return p.command("pg_isready", "-d", p.url()).Run() == nil
	})
}

func (p *postgres) stop(s os.Signal) {
	_ = p.server.Process.Signal(s)
	<-p.exited
}

func (p *postgres) url() string { return "user=holdline dbname=postgres port=5432 host=" + p.dir }

// query returns a line for each row, with | between the columns.
func (p *postgres) query(sql string) string {
	p.t.Helper()
	out, err := p.command("psql", "-XAtq", "-d", p.url()+" client_encoding=UTF8", "-c", sql).CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", sql, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (p *postgres) want(sql string, rows ...string) {
	p.t.Helper()
	if got, want := p.query(sql), strings.Join(rows, "\n"); got != want {
		p.t.Errorf("%s gives %d bytes, want %d:\n%.1000s\nwant\n%.1000s", sql, len(got), len(want), got, want)
	}
}

// slowly is eventually for conditions that are costly to test, and may take minutes.
func slowly(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for limit := time.Now().Add(5 * time.Minute); !ok(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}
