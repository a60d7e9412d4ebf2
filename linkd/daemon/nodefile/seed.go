package nodefile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// seedFile is in the data directory, so that an edit is noticed across a restart.
const seedFile = "seed.json"

// Seed follows the cluster-wide blocks of a node's file. An edit of them is pending until it is undone,
// or until the cluster has the same value or changes its own.
type Seed struct {
	Cluster string `json:"cluster"`
	Text    string `json:"text"`    // the blocks as they were last seen
	Pending []edit `json:"pending"` // each block precedes its settings and inner blocks

	unsaved bool
}

// item is a block's existence, or one of its settings.
type item struct {
	Block   string `json:"block"` // as in: switch "pbx" link "a"
	Setting string `json:"setting,omitempty"`
	// Group is the kind of the outermost block, or one switch's DNs. A file may omit a whole group.
	Group string `json:"group"`
}

// edit is a change of an item. An absent item has the empty value.
type edit struct {
	item
	Was string `json:"was"`
	Is  string `json:"is"`
	// Cluster is the cluster's value when Settle first saw the edit; nil before that.
	Cluster *string `json:"cluster,omitempty"`
}

// LoadSeed returns the Seed that was saved for a cluster, or else one that begins with first.
func LoadSeed(dir, cluster string, first *config.Shared) *Seed {
	s := new(Seed)
	data, err := os.ReadFile(filepath.Join(dir, seedFile))
	if err == nil {
		err = json.Unmarshal(data, s)
	}
	if err != nil || s.Cluster != cluster {
		return &Seed{Cluster: cluster, Text: string(first.Write()), unsaved: true}
	}
	return s
}

// Save writes the Seed if it has changed. It does not sync, because a loss costs only a note.
func (s *Seed) Save(dir string) error {
	if !s.unsaved {
		return nil
	}
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, seedFile)
	if err := os.WriteFile(path+".new", data, 0o600); err != nil {
		return err
	}
	err = os.Rename(path+".new", path)
	s.unsaved = err != nil
	return err
}

// Observe records the edits that lead to the file's present blocks.
func (s *Seed) Observe(file *config.Shared) {
	text := string(file.Write())
	if text == s.Text {
		return
	}
	previous, err := config.ParseShared(seedFile, []byte(s.Text))
	if err != nil { // a newer release wrote it
		previous = file
	}
	was, is := flatten(previous), flatten(file)
	for _, e := range s.Pending {
		was[e.item] = e.Was
	}
	stated := make(map[string]bool)
	for it := range is {
		stated[it.Group] = true
	}
	both := maps.Clone(was)
	maps.Copy(both, is)
	s.Text, s.Pending, s.unsaved = text, nil, true
	for it := range both {
		if was[it] != is[it] && stated[it.Group] {
			s.Pending = append(s.Pending, edit{item: it, Was: was[it], Is: is[it]})
		}
	}
	slices.SortFunc(s.Pending, func(a, b edit) int { return cmp.Or(cmp.Compare(a.Block, b.Block), cmp.Compare(a.Setting, b.Setting)) })
}

// Settle forgets the edits that the cluster has too, and those whose item it has changed since. The
// cluster may have had the edited value between two calls.
func (s *Seed) Settle(cluster *config.Shared) {
	has, before := flatten(cluster), len(s.Pending)
	for i, e := range s.Pending {
		if e.Cluster == nil {
			s.Pending[i].Cluster = new(has[e.item])
		}
	}
	s.Pending = slices.DeleteFunc(s.Pending, func(e edit) bool { return has[e.item] == e.Is || has[e.item] != *e.Cluster })
	s.unsaved = s.unsaved || len(s.Pending) < before
}

// Edits describes the pending edits. A block that was added or removed stands for its content.
func (s *Seed) Edits() (texts []string) {
	whole := ""
	for _, e := range s.Pending {
		switch {
		case whole != "" && strings.HasPrefix(e.Block, whole):
		case e.Setting != "":
			texts = append(texts, fmt.Sprintf("%s of %s was changed", e.Setting, e.Block))
		case e.Is == "":
			whole = e.Block
			texts = append(texts, e.Block+" was removed")
		default:
			whole = e.Block
			texts = append(texts, e.Block+" was added")
		}
	}
	return texts
}

// items are the values of a configuration.
type items map[item]string

func flatten(s *config.Shared) items {
	all := make(items)
	s = s.Over(s) // gives all switches the monitor_release that counts
	for _, f := range setting.Fields(reflect.ValueOf(s.WithoutDNs()).Elem()) {
		all.addBlocks(f.Name, f.Name, f.Value)
	}
	for _, sw := range s.Switches {
		dns := fmt.Sprintf("switch %q dn", sw.Name)
		all.addBlocks(dns, dns, reflect.ValueOf(sw.InOrder()))
	}
	return all
}

// addBlocks adds a slice of blocks, or an optional one.
func (all items) addBlocks(group, path string, v reflect.Value) {
	if v.Kind() == reflect.Slice {
		for i := range v.Len() {
			all.addBlock(group, path, v.Index(i))
		}
	} else if block := reflect.Indirect(v); block.IsValid() {
		all.addBlock(group, path, block)
	}
}

func (all items) addBlock(group, path string, v reflect.Value) {
	fields := setting.Fields(v)
	for _, f := range fields {
		if f.Label {
			path = fmt.Sprintf("%s %q", path, f.Value.String())
		}
	}
	all[item{Block: path, Group: group}] = "exists"
	for _, f := range fields {
		if f.Block {
			all.addBlocks(group, path+" "+f.Name, f.Value)
		} else if value := sharedValue(f); value != "" {
			all[item{path, f.Name, group}] = value
		}
	}
}

// sharedValue is the text of a setting that the cluster stores; empty for any other field.
func sharedValue(f setting.Field) string {
	switch {
	case f.Label || f.Name == "" || f.Tag.Get("own") != "":
		return ""
	case f.IsList():
		return strings.Join(f.Items(), "\n")
	}
	return fmt.Sprint(f.Value.Interface())
}
