package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/holdline/holdline/linkd/internal/setting"
)

// nodeFiles returns the paths in a switch block that belong to the node, by setting.
func (s *Switch) nodeFiles() map[string]string {
	fields := setting.Fields(reflect.ValueOf(s).Elem())
	if b := s.block(); b != nil {
		fields = append(fields, setting.Fields(reflect.ValueOf(b).Elem())...)
	}
	files := make(map[string]string)
	for _, f := range fields {
		if f.Tag.Get("own") != "" {
			files[f.Name] = f.Value.String()
		}
	}
	return files
}

// Files returns the paths that this node's file gives for a switch, by setting.
func (c *Config) Files(sw string) map[string]string {
	if i := slices.IndexFunc(c.Switches, func(s Switch) bool { return s.Name == sw }); i >= 0 {
		return c.Switches[i].nodeFiles()
	}
	return map[string]string{}
}

// NotApplied returns a warning for each per-node path in a file that differs from this node's,
// because applying the file will not change it.
func (c *Config) NotApplied(file *Shared) (warnings []string) {
	for i := range file.Switches {
		sw := &file.Switches[i]
		wanted, own := sw.nodeFiles(), c.Files(sw.Name)
		for _, name := range slices.Sorted(maps.Keys(wanted)) {
			if wanted[name] != "" && wanted[name] != own[name] {
				warnings = append(warnings, fmt.Sprintf("switch %q: %s is not applied and differs on %s; set it in each node's own file, and run linkd reload", sw.Name, name, c.Node.ID))
			}
		}
	}
	return warnings
}
