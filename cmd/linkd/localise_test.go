package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/holdline/holdline/transport/raftnet/secret"
	"github.com/holdline/holdline/transport/switchsim"
)

// The credentials that the simulated switches and the localised files share.
const simPassword = "secret"

var clusterSecret = secret.New()

// simulate starts a simulated switch for each switch of c, and returns each link's address by name.
func simulate(t *testing.T, c *config.Config) map[string]string {
	addresses := make(map[string]string)
	for _, s := range c.Switches {
		var ports []net.Listener
		for _, link := range s.Links {
			l := listen(t)
			ports, addresses[link.Name] = append(ports, l), l.Addr().String()
		}
		var o switchsim.Options
		switch s.Protocol {
		case "asterisk":
			o.AMI.Ports, o.AMI.User, o.AMI.Secret = ports, "holdline", simPassword
		case "broadworks":
			o.Xsi.XSPs, o.Xsi.Password = ports, simPassword
		default:
			o.CSTA.Links = ports
		}
		sim, err := switchsim.New(o)
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- sim.Run(t.Context()) }()
		t.Cleanup(func() { <-done })
	}
	return addresses
}

// localise writes an example as the file of node id in dir. Only addresses, paths and the TLS
// switch change. addresses has those of peers and links; every other one becomes a free local port.
func localise(t *testing.T, example, dir, id string, addresses map[string]string) string {
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	src, err := os.ReadFile(example)
	if err != nil {
		t.Fatal(err)
	}
	file, diags := hclwrite.ParseConfig(src, example, hcl.InitialPos)
	if diags.HasErrors() {
		t.Fatal(diags)
	}
	var visit func(*hclwrite.Body)
	visit = func(parent *hclwrite.Body) {
		for _, block := range parent.Blocks() {
			body, label := block.Body(), strings.Join(block.Labels(), "")
			set := func(name, value string) { body.SetAttributeValue(name, cty.StringVal(value)) }
			switch block.Type() {
			case "node":
				set("id", id)
				set("data_dir", filepath.Join(dir, id))
				set("raft_listen", addresses[id])
				set("api_listen", "127.0.0.1:0")
				set("http_listen", "127.0.0.1:0")
			case "peer", "link":
				set("address", addresses[label])
			default:
				if body.GetAttribute("address") != nil {
					set("address", loopback.Address(t))
				}
			}
			for name, content := range map[string]string{"secret_file": clusterSecret, "password_file": simPassword} {
				if body.GetAttribute(name) != nil {
					set(name, write(id+name, []byte(content)))
				}
			}
			body.RemoveAttribute("tls") // the simulator has none
			visit(body)
		}
	}
	visit(file.Body())
	return write(id+".hcl", file.Bytes())
}
