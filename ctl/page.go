package ctl

import (
	"fmt"

	"github.com/urfave/cli/v2"
	"google.golang.org/protobuf/proto"
)

// pageSize is how many rows one request asks for.
const pageSize = 500

func limitFlag() cli.Flag {
	return &cli.IntFlag{Name: "limit", Value: 1000, Usage: "show at most `N` rows (0 = all)"}
}

// pages reads rows page by page until there are no more or limit (0: none) is
// reached; fetch asks for up to size rows after those it gave before. more says
// that rows were left out.
func pages[T any](limit int, fetch func(size uint32) (rows []T, last bool, err error)) (all []T, more bool, err error) {
	for {
		size := pageSize
		if limit > 0 {
			size = min(size, limit-len(all))
		}
		rows, last, err := fetch(uint32(size))
		if err != nil {
			return nil, false, err
		}
		all = append(all, rows...)
		switch {
		case limit > 0 && len(all) >= limit:
			return all[:limit], !last || len(all) > limit, nil
		case last:
			return all, false, nil
		case len(rows) == 0:
			return nil, false, fmt.Errorf("the node returned an empty page but reports more results: try again, or use another node")
		}
	}
}

// showPages reads and shows a listing, as many rows of it as --limit says.
func showPages[M proto.Message](c *cmd, v *listing[M], fetch func(size uint32) (rows []M, last bool, err error)) error {
	limit := c.Int("limit")
	if limit < 0 {
		return usagef("--limit %d: use 0 or a positive integer", limit)
	}
	var err error
	if v.rows, v.more, err = pages(limit, fetch); err != nil {
		return err
	}
	if len(v.rows) == 0 && v.none != nil {
		return v.none
	}
	v.paged = true
	if err := c.out.show(v); err != nil {
		return err
	}
	if v.emptyBecause != nil {
		c.explainEmpty(*v.emptyBecause)
	}
	if v.more {
		fmt.Fprintf(c.std.Err, "linkctl: showing the first %d %s; --limit 0 shows all\n", len(v.rows), v.name)
	}
	return nil
}
