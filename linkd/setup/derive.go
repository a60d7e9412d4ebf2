package setup

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/linkd/config"
)

var (
	// fileSettings name files of the node's own host.
	fileSettings = []string{"secret_file", "password_file", "token_file", "login_file", "tls_ca", "tls_cert", "tls_key", "cert", "key", "ca", "syslog_ca"}
	// notOnEdges are blocks that only a voter uses. Without them, an edge gets no credentials of the switch.
	notOnEdges = []string{"switch", "webhook", "sip_listener", "sip_check"}

	blankLines = regexp.MustCompile(`\n{3,}`) // left by removed blocks
)

// derivation turns the base configuration into one node's files, and keeps its comments.
type derivation struct {
	layout *layout
	node   *node
	files  []file
	names  []string // of the files that the configuration names, whether they are copied or not
}

// derive returns the files that a node's configuration names, and then the configuration.
func derive(l *layout, n *node, base []byte) ([]file, error) {
	parsed, diags := hclwrite.ParseConfig(base, fileName, hcl.InitialPos)
	if diags.HasErrors() {
		return nil, diags
	}
	d := &derivation{layout: l, node: n}
	for _, block := range parsed.Body().Blocks() {
		switch kind := block.Type(); {
		case n.role == edge && slices.Contains(notOnEdges, kind):
			parsed.Body().RemoveBlock(block)
			continue
		case kind == "node":
			d.setNode(block.Body())
		case kind == "cluster":
			d.setPeers(block.Body())
		}
		if n != l.existing {
			if err := d.relocate(block, block.Body()); err != nil {
				return nil, err
			}
		}
	}
	text := parsed.Bytes()
	if n.role == edge {
		text = append(bytes.TrimSpace(blankLines.ReplaceAll(text, []byte("\n\n"))), '\n')
	}
	text = hclwrite.Format(text)
	if _, err := config.Parse(fileName, text); err != nil {
		return nil, withoutPositions(err)
	}
	return append(d.files, file{n.file, text}), nil
}

func (d *derivation) setNode(body *hclwrite.Body) {
	n := d.node
	host, _ := splitAddress(get(body, "raft_listen"))
	if isLoopback(host) && host != n.host {
		host = ""
	}
	set(body, "raft_listen", joinAddress(d.bindHost(host), n.port))
	body.RemoveAttribute("raft_advertise")
	if n.site != "" {
		setWithComment(body, "site", n.site, "Nodes and links of one site are assumed to fail together.")
	}
	if n == d.layout.existing {
		return
	}
	set(body, "id", n.id)
	set(body, "data_dir", n.dataDir)
	body.RemoveAttribute("api_socket")
	for _, l := range [][2]string{{"api_listen", ":7500"}, {"http_listen", ":7600"}} {
		if address := get(body, l[0]); address != "" {
			set(body, l[0], d.listenAddress(address))
		} else if n.shift != 0 {
			set(body, l[0], d.listenAddress(l[1]))
		}
	}
	body.RemoveAttribute("role")
	switch n.role {
	case witness:
		setWithComment(body, "role", string(witness), "A witness votes, but neither leads nor serves clients. It needs no path to the switch.")
	case edge:
		setWithComment(body, "role", string(edge), "An edge serves this host's clients, and never votes or holds a link.")
		set(body, "raft_advertise", n.address())
	}
}

func (d *derivation) setPeers(body *hclwrite.Body) {
	var peers []config.Peer
	for _, n := range d.layout.voters() {
		peers = append(peers, config.Peer{ID: n.id, Address: n.address()})
	}
	putPeers(body, peers)
}

// bindHost replaces an address of the base configuration's host with the node's.
func (d *derivation) bindHost(host string) string {
	ip, err := netip.ParseAddr(host)
	if host == "" || isLoopback(host) || err == nil && ip.IsUnspecified() || d.layout.inPlace || d.node == d.layout.existing {
		return host
	}
	return d.node.host
}

func (d *derivation) listenAddress(address string) string {
	host, port := splitAddress(address)
	if port != 0 {
		port += d.node.shift
	}
	return joinAddress(d.bindHost(host), port)
}

// relocate gives the node its own ports and its own copy of each file, in a body within the block top.
func (d *derivation) relocate(top *hclwrite.Block, body *hclwrite.Body) error {
	if address := get(body, "address"); address != "" && strings.HasSuffix(top.Type(), "_listener") {
		set(body, "address", d.listenAddress(address))
	}
	if top.Type() == "app_listener" {
		body.RemoveAttribute("url") // it leads to the base configuration's node
	}
	if d.node.role == edge && get(body, "serve") == "leader" {
		set(body, "serve", "any")
	}
	certificateSuits := d.checkCertificate(top, body)
	for _, setting := range fileSettings {
		source := get(body, setting)
		if source == "" {
			continue
		}
		name := d.nameFor(top, setting)
		d.names = append(d.names, name)
		set(body, setting, path.Join(filepath.ToSlash(d.node.runDir), name))
		if !certificateSuits && (setting == "cert" || setting == "key") {
			continue
		}
		content, err := os.ReadFile(source)
		if err != nil {
			return fmt.Errorf("copy %s: %w", setting, err)
		}
		d.files = append(d.files, file{filepath.Join(d.node.dir, name), content})
	}
	for _, block := range body.Blocks() {
		if err := d.relocate(top, block.Body()); err != nil {
			return err
		}
	}
	return nil
}

// nameFor names a copy after its block and setting, as in pbx.password.
func (d *derivation) nameFor(top *hclwrite.Block, setting string) string {
	if top.Type() == "cluster" {
		return secretName
	}
	stem := append(top.Labels(), top.Type())[0] + "." + strings.TrimSuffix(setting, "_file")
	name := stem
	for i := 2; slices.Contains(d.names, name); i++ {
		name = fmt.Sprint(stem, i)
	}
	return name
}

// get returns the text of a setting; empty if it is absent or no text.
func get(body *hclwrite.Body, name string) string {
	a := body.GetAttribute(name)
	if a == nil {
		return ""
	}
	expr, diags := hclsyntax.ParseExpression(a.Expr().BuildTokens(nil).Bytes(), name, hcl.InitialPos)
	if diags.HasErrors() {
		return ""
	}
	if v, diags := expr.Value(nil); !diags.HasErrors() && v.Type() == cty.String {
		return v.AsString()
	}
	return ""
}

// set quotes the text itself, because hclwrite would normalise its Unicode and so change a path.
func set(body *hclwrite.Body, name, text string) {
	body.SetAttributeRaw(name, hclwrite.Tokens{{Type: hclsyntax.TokenIdent, Bytes: []byte(config.Quote(text))}})
}

// setList is set for a list of texts.
func setList(body *hclwrite.Body, name string, texts []string) {
	body.SetAttributeRaw(name, hclwrite.Tokens{{Type: hclsyntax.TokenIdent, Bytes: []byte(quoteAll(texts))}})
}

// setWithComment is set that puts a comment above a new setting.
func setWithComment(body *hclwrite.Body, name, text, comment string) {
	if body.GetAttribute(name) == nil {
		body.AppendNewline()
		body.AppendUnstructuredTokens(hclwrite.Tokens{{Type: hclsyntax.TokenComment, Bytes: []byte("# " + comment + "\n")}})
	}
	set(body, name, text)
}
