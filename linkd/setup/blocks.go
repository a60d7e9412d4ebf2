package setup

import (
	"bytes"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
)

// parseText reads a file for editing.
func parseText(text []byte) (*hclwrite.File, error) {
	parsed, diags := hclwrite.ParseConfig(slices.Concat(bytes.TrimRight(text, "\n"), []byte("\n")), fileName, hcl.InitialPos)
	if diags.HasErrors() {
		return nil, diags
	}
	return parsed, nil
}

// appendBlocks adds blocks to the end of a file.
func appendBlocks(f *hclwrite.File, blocks *config.Shared) error {
	parsed, err := parseText(blocks.Write())
	if err != nil {
		return err
	}
	for _, block := range parsed.Body().Blocks() {
		f.Body().AppendNewline()
		f.Body().AppendBlock(block)
	}
	return nil
}

// setPaths sets the paths of a node's files, by setting, in a switch block that the file has.
func setPaths(f *hclwrite.File, sw *config.Switch, paths map[string]string) {
	outer := f.Body().FirstMatchingBlock("switch", []string{sw.Name}).Body()
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		inner := outer.FirstMatchingBlock(string(sw.Protocol), nil)
		switch {
		case paths[name] == "":
		case name != "password_file" && name != "token_file":
			set(outer, name, paths[name])
		case inner != nil:
			set(multiline(outer, inner), name, paths[name])
		}
	}
}

// multiline returns a body that can take another setting, which that of x { a = 1 } cannot.
func multiline(parent *hclwrite.Body, block *hclwrite.Block) *hclwrite.Body {
	if bytes.Contains(block.Body().BuildTokens(nil).Bytes(), []byte("\n")) {
		return block.Body()
	}
	parent.RemoveBlock(block)
	body := parent.AppendNewBlock(block.Type(), block.Labels()).Body()
	for name, a := range block.Body().Attributes() { // at most one
		body.SetAttributeRaw(name, a.Expr().BuildTokens(nil))
	}
	return body
}

// putPeers replaces the peer blocks in the body of a cluster block.
func putPeers(cluster *hclwrite.Body, peers []config.Peer) {
	for _, block := range cluster.Blocks() {
		cluster.RemoveBlock(block)
	}
	for _, p := range peers {
		set(cluster.AppendNewBlock("peer", []string{p.ID}).Body(), "address", p.Address)
	}
}
