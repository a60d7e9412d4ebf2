package setup

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/config"
)

func TestFurtherVotersGetFilesAndSteps(t *testing.T) {
	const three, two = "east=10.1.0.1,west=10.2.0.1,north=10.3.0.1", "east=10.1.0.2,west=10.2.0.2"
	for hosts, isValid := range map[string]bool{two: true, three + "," + two: true, three: false, "east=10.1.0.2": false, "10.1.0.2,10.2.0.2": false} {
		h := newHost(t)
		h.must(Options{Dir: "first", Hosts: three, Asterisk: "10.1.0.5", DNs: "1001"})
		h.relocate("first/n1")
		h.out.Reset()
		err := h.run(Options{Dir: "more", From: "first/n1/linkd.hcl", Hosts: hosts})
		if !isValid {
			if !errors.Is(err, ErrInput) || exists("more") {
				t.Errorf("--hosts %s: %v", hosts, err)
			}
			continue
		}
		text, _ := os.ReadFile("more/n5/linkd.hcl")
		c, err := config.Parse(fileName, text)
		if err != nil || len(c.Cluster.Peers) != 5 || c.Node.Site != "west" || exists("more/n1") {
			t.Fatalf("--hosts %s: %v\n%s", hosts, err, text)
		}
		contains(t, h.out.String(), "permit = 10.2.0.2/32", "linkd edit --add-peer n4=10.1.0.2:7400,n5=10.2.0.2:7400")
	}
}

// relocate makes a node's file name the files beside it, as after their installation.
func (h *host) relocate(dir string) {
	text, err := os.ReadFile(dir + "/linkd.hcl")
	if err == nil {
		err = os.WriteFile(dir+"/linkd.hcl", bytes.ReplaceAll(text, []byte(serviceConfig), []byte(h.dir+"/"+dir)), 0o600)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

func TestQueuesGetTheirWrapUpTimes(t *testing.T) {
	h := newHost(t)
	if err := os.WriteFile("queues.conf", []byte("[7000]\nwrapuptime=15\n[7001]\n[sales]\nwrapuptime=90\n[other]\nwrapuptime=5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	h.must(Options{Dir: "one", Asterisk: "127.0.0.1", DNs: "1001", Queues: "7000-7001,sales", QueuesConf: "queues.conf"})
	c, err := config.Load("one/linkd.hcl")
	if err != nil {
		t.Fatal(err)
	}
	dns := c.Switches[0].Numbers()
	if len(dns) != 4 || dns["7000"].WrapUp != 15*time.Second || dns["7001"].WrapUp != 0 || dns["sales"].WrapUp != 90*time.Second {
		t.Errorf("the DNs are %+v", dns)
	}
	contains(t, h.out.String(), `Skipped the wrap-up time of "other"`, "--listeners app")
}
