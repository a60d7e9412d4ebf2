package inventory

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/lib/textfile"
)

// maxIncludeDepth is Asterisk's own limit. It also ends a file that includes itself.
const maxIncludeDepth = 10

var (
	blockComment = regexp.MustCompile(`(?s);--[^-].*?--;`)
	sectionLine  = regexp.MustCompile(`^\[([^\]]+)\](?:\(([^)]*)\))?`)
	includeLine  = regexp.MustCompile(`(?i)^#(try)?include\s+["<]?([^">]+)`)
	wrapUpLine   = regexp.MustCompile(`(?i)^wrapuptime\s*=>?\s*(.*)`)
)

// WrapUpTimes returns the wrapuptime of each queue that has one in a queues.conf, which AMI does not list.
// It follows templates, and includes from the file's directory.
func WrapUpTimes(path string) (map[string]time.Duration, error) {
	c := &queuesConf{dir: filepath.Dir(path), times: make(map[string]time.Duration), templates: make(map[string]bool)}
	if err := c.read(path, 0); err != nil {
		return nil, err
	}
	for name, wrapUp := range c.times {
		if wrapUp == 0 || c.templates[name] || name == "general" {
			delete(c.times, name)
		}
	}
	return c.times, nil
}

// queuesConf is the state of reading a file and its includes.
type queuesConf struct {
	dir       string
	section   string                   // that is being read
	times     map[string]time.Duration // by section
	templates map[string]bool          // the sections that are no queues
}

func (c *queuesConf) read(path string, depth int) error {
	if depth > maxIncludeDepth {
		return fmt.Errorf("%s: the includes are nested more than %d deep", path, maxIncludeDepth)
	}
	text, err := textfile.Read(path)
	if err != nil {
		return err
	}
	for line := range strings.Lines(blockComment.ReplaceAllString(string(text), "")) {
		line, _, _ = strings.Cut(line, ";")
		line = strings.TrimSpace(line)
		if m := sectionLine.FindStringSubmatch(line); m != nil {
			c.begin(m[1], m[2])
		} else if m := includeLine.FindStringSubmatch(line); m != nil {
			err = c.include(strings.TrimSpace(m[2]), m[1] != "", depth)
		} else if m := wrapUpLine.FindStringSubmatch(line); m != nil {
			err = c.setWrapUp(m[1])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// begin starts a section. Its options are ! for a template, + for an addition, and the sections that it inherits.
func (c *queuesConf) begin(name, options string) {
	c.section = name
	for option := range strings.SplitSeq(options, ",") {
		option = strings.TrimSpace(option)
		if inherited, ok := c.times[option]; ok {
			c.times[name] = inherited
		}
		c.templates[name] = c.templates[name] || option == "!"
	}
}

func (c *queuesConf) include(pattern string, isOptional bool, depth int) error {
	if !filepath.IsAbs(pattern) {
		pattern = filepath.Join(c.dir, pattern)
	}
	paths, err := filepath.Glob(pattern)
	if err != nil {
		return fmt.Errorf("include %s: %w", pattern, err)
	}
	if _, err := os.Stat(pattern); errors.Is(err, fs.ErrNotExist) && !isOptional && !strings.ContainsAny(pattern, "*?[") {
		return fmt.Errorf("it includes %s, which does not exist: copy that file too", pattern)
	}
	for _, path := range paths {
		if err := c.read(path, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (c *queuesConf) setWrapUp(value string) error {
	seconds, err := strconv.ParseUint(value, 10, 31)
	if err != nil && value != "" {
		return fmt.Errorf("the wrapuptime of [%s] is %.20q: write a number of seconds", c.section, value)
	}
	c.times[c.section] = time.Duration(seconds) * time.Second
	return nil
}
