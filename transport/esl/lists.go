package esl

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Row is a row of a list, by the names of its columns.
type Row map[string]string

// Table reads a heading and rows whose columns are separated by |. It skips a row with another number
// of columns, because values are not escaped.
func Table(text string) (rows []Row) {
	var columns []string
	for line := range strings.Lines(text) {
		switch values := cells(line, columns); {
		case len(values) < 2:
		case columns == nil:
			columns = values
		case len(values) == len(columns):
			row := make(Row)
			for i, name := range columns {
				row[name] = values[i]
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// cells splits a row. The server does not escape the separator, so surplus ones belong to a user's name.
func cells(line string, columns []string) []string {
	values := strings.Split(strings.TrimRight(line, "\r\n"), "|")
	name, surplus := slices.Index(columns, "effective_caller_id_name"), len(values)-len(columns)
	if name < 0 || surplus <= 0 {
		return values
	}
	end := name + surplus + 1
	return slices.Replace(values, name, end, strings.Join(values[name:end], "|"))
}

// show runs one of the server's show commands.
func (c *Client) show(ctx context.Context, what constant) ([]Row, error) {
	r, err := c.Do(ctx, API("show %s as json", Phrase(what)))
	if err != nil {
		return nil, err
	}
	var list struct{ Rows []Row }
	if err = r[0].Err; err == nil {
		err = json.Unmarshal([]byte(r[0].Text), &list)
	}
	if err != nil {
		return nil, fmt.Errorf("show %s (FreeSWITCH must not run with -nosql): %w", what, err)
	}
	return list.Rows, nil
}

// Channels returns the dumps of the live channels. The server's list lags and keeps dead rows, so it only
// adds to the caller's own candidates.
func (c *Client) Channels(ctx context.Context, h Headers, candidates []string) ([]Event, error) {
	rows, err := c.show(ctx, "channels")
	if err != nil {
		return nil, err
	}
	ids := slices.Clone(candidates)
	for _, row := range rows {
		ids = append(ids, row["uuid"])
	}
	return c.Dumps(ctx, h, ids)
}

// Dumps returns one dump of each live channel among some IDs.
func (c *Client) Dumps(ctx context.Context, h Headers, ids []string) (dumps []Event, err error) {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	for some := range slices.Chunk(ids, batch) { // so that only parsed dumps accumulate
		var commands []Command
		for _, id := range some {
			commands = append(commands, API("uuid_dump %s", ID(id)))
		}
		results, err := c.Do(ctx, commands...)
		if err != nil {
			return nil, err
		}
		for _, r := range results {
			if r.Err == nil {
				dumps = append(dumps, h.Parse([]byte(r.Text)))
			}
		}
	}
	return dumps, nil
}

// Rooms returns the Conference-Unique-ID of each channel that is in a conference room.
func (c *Client) Rooms(ctx context.Context) (map[string]string, error) {
	r, err := c.Do(ctx, API("conference json_list"))
	if err != nil {
		return nil, err
	}
	var list []struct {
		ID      string `json:"conference_uuid"`
		Members []struct{ UUID string }
	}
	_ = json.Unmarshal([]byte(r[0].Text), &list) // without mod_conference there are none
	rooms := make(map[string]string)
	for _, room := range list {
		for _, member := range room.Members {
			rooms[member.UUID] = room.ID
		}
	}
	return rooms, nil
}

// Registration is one phone's registration.
type Registration struct{ User, Domain, CallID string }

// Sofia's XML does not escape these values, so a parser could fail on one phone's.
var (
	findProfiles      = regexp.MustCompile(`<profile>\s*<name>([^<]+)</name>`).FindAllStringSubmatch
	findRegistrations = regexp.MustCompile(`<call-id>(.*)</call-id>\s*<user>(.*)@(.*)</user>`).FindAllStringSubmatch
)

// Registrations returns those of all SIP profiles. The core's own list serves only if there is no profile:
// by default it has one row per user, and loses that when any of the user's phones unregisters.
func (c *Client) Registrations(ctx context.Context) (all []Registration, err error) {
	results, err := c.Do(ctx, API("sofia xmlstatus"))
	if err != nil {
		return nil, err
	}
	var commands []Command
	for _, m := range findProfiles(results[0].Text, -1) {
		if command := API("sofia xmlstatus profile %s reg", Name(m[1])); !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	if len(commands) == 0 {
		rows, err := c.show(ctx, "registrations")
		for _, row := range rows {
			all = append(all, Registration{row["reg_user"], row["realm"], row["token"]})
		}
		return all, err
	}
	results, err = c.Do(ctx, commands...)
	for _, r := range results {
		for _, m := range findRegistrations(r.Text, -1) {
			all = append(all, Registration{m[2], m[3], m[1]})
		}
	}
	return all, err
}

// CallCenter has the lists of mod_callcenter.
type CallCenter struct {
	Missing               bool // the module is not loaded
	Queues, Agents, Tiers []Row
}

// CallCenter reads the lists of mod_callcenter.
func (c *Client) CallCenter(ctx context.Context) (CallCenter, error) {
	r, err := c.Do(ctx, API("callcenter_config queue list"), API("callcenter_config agent list"), API("callcenter_config tier list"))
	if err != nil {
		return CallCenter{}, err
	}
	return CallCenter{Missing: r[0].Err != nil, Queues: Table(r[0].Text), Agents: Table(r[1].Text), Tiers: Table(r[2].Text)}, nil
}

// Users returns the users of all domains. A directory that a script serves, as on FusionPBX, may list none.
func (c *Client) Users(ctx context.Context) ([]Row, error) {
	r, err := c.Do(ctx, API("list_users"))
	if err != nil {
		return nil, err
	}
	return Table(r[0].Text), nil
}

var (
	variableBlocks = regexp.MustCompile(`^(\{([^{}]|\{[^{}]*\})*\}|\[[^\]]*\]|<[^>]*>)+`)
	findContact    = regexp.MustCompile(`^(?:user/|loopback/|sofia/[^/]+/|\$\{sofia_contact\((?:[^/)]*/)?)([\w.+-]+)(?:[@%/]([\w.-]+))?`).FindStringSubmatch
)

// Contact returns the user that an agent's dial string calls, with its domain or dialplan context if the
// string names one. The user is empty for a gateway.
func Contact(dialString string) (user, domain string) {
	dialString = variableBlocks.ReplaceAllString(dialString, "")
	if m := findContact(dialString); m != nil && !strings.HasPrefix(dialString, "sofia/gateway/") {
		return m[1], m[2]
	}
	return "", ""
}

var (
	findAddress  = regexp.MustCompile(`\bsofia/[^/]+/(?:sips?:)?([\w.+-]+)@([\w.-]+)`).FindStringSubmatch
	findPresence = regexp.MustCompile(`\bpresence_id='?([\w.+-]+)@([\w.-]+)`).FindStringSubmatch
)

// AddressedUser returns the user that a dial string calls by a SIP address, and not by its registration. Its
// presence_id takes precedence, because the address may have a proxy's host. The user is empty for any other.
func AddressedUser(dialString string) (user, domain string) {
	address := findAddress(dialString)
	if address == nil {
		return "", ""
	}
	if presence := findPresence(dialString); presence != nil {
		address = presence
	}
	return address[1], address[2]
}
