package inventory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

// ErrDomain reports that the lists show no tenant, or several.
var ErrDomain = errors.New("no SIP domain is selected")

// Options select a tenant.
type Options struct {
	Password string
	Domain   string // empty: the only one
	Context  string // empty: that of the domain's users, or else the domain
}

// Tenant is what the lists show of a SIP domain.
type Tenant struct {
	Domain, Context string
	UserContext     string // that of the domain's users; empty: unknown
	// Stations are the users with numeric names that the directory lists, that are registered, or that are
	// an agent's contact. All lists are sorted.
	Stations, Registered, Queues []string
	Domains                      []string // all that have a station
	// DisplayNames are the users' effective_caller_id_name, by number.
	DisplayNames map[string]string

	Version, Core string // of the server
	FusionPBX     bool   // the server has its scripts
	NoCallCenter  bool   // mod_callcenter is not loaded
	NoConference  bool   // mod_conference is not loaded
	// ChecksNumbers means that the context can be read, and has no route for an arbitrary number.
	ChecksNumbers bool
}

// Read logs in on conn, waits for a fence, reads the lists and closes conn.
func Read(ctx context.Context, conn net.Conn, o Options) (*Tenant, error) {
	if o.Password == "" {
		return nil, errors.Join(errors.New("the password file is empty: put the password of event_socket.conf.xml into it"), conn.Close())
	}
	headers := esl.NewHeaders()
	client, err := esl.Open(ctx, conn, esl.Options{
		Password: o.Password, Interests: []esl.Interest{{Name: "SHUTDOWN"}}, Headers: func() esl.Headers { return headers }, Event: func(esl.Event) {},
	})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var l lists
	if l.users, err = client.Users(ctx); err != nil {
		return nil, err
	}
	if l.registrations, err = client.Registrations(ctx); err != nil {
		return nil, err
	}
	if l.CallCenter, err = client.CallCenter(ctx); err != nil {
		return nil, err
	}
	l.fusionPBX, err = isFusionPBX(ctx, client)
	if err != nil {
		return nil, err
	}
	t, err := l.tenant(o)
	if err != nil {
		return nil, err
	}
	if t.UserContext == "" && len(t.Stations) > 0 {
		t.UserContext = userContext(ctx, client, t.Stations[0], t.Domain)
		t.Context = cmp.Or(o.Context, t.UserContext, t.Domain)
	}
	results, err := client.Do(ctx, esl.LocateContext(t.Context), esl.API("module_exists mod_conference"))
	if err != nil {
		return nil, err
	}
	t.Version, t.Core, t.ChecksNumbers = client.Version, client.Core, esl.Unroutable(results[0].Text, "#0#0#")
	t.NoConference = strings.TrimSpace(results[1].Text) == "false"
	return t, nil
}

// isFusionPBX looks for app.lua, through which FusionPBX serves its directory, dialplan and mailboxes.
func isFusionPBX(ctx context.Context, client *esl.Client) (bool, error) {
	r, err := client.Do(ctx, esl.API("xml_locate configuration configuration name lua.conf"), esl.API("expand file_exists ${script_dir}/app.lua"))
	if err != nil {
		return false, err
	}
	return strings.Contains(r[0].Text, "app.lua xml_handler") || strings.TrimSpace(r[1].Text) == "true", nil
}

// userContext looks up one user, which a directory that lists none still permits. It returns "" if that fails.
func userContext(ctx context.Context, client *esl.Client, user, domain string) string {
	r, err := client.Do(ctx, esl.API("user_data %s@%s var user_context", esl.Name(user), esl.Name(domain)))
	if err != nil || r[0].Err != nil {
		return ""
	}
	return findContext(strings.TrimSpace(r[0].Text))
}

var findContext = regexp.MustCompile(`^[A-Za-z0-9][\w.-]*$`).FindString

type lists struct {
	fusionPBX     bool
	users         []esl.Row
	registrations []esl.Registration
	esl.CallCenter
}

// byDomain collects names for each domain.
type byDomain map[string][]string

func (b byDomain) addExtension(domain, user string) {
	if domain != "" && user != "" && strings.Trim(user, "0123456789") == "" {
		b[domain] = append(b[domain], user)
	}
}

func sorted(names ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(names...))))
}

func (l lists) tenant(o Options) (*Tenant, error) {
	users, registered, agents, contexts := make(byDomain), make(byDomain), make(byDomain), make(map[string]string)
	for _, row := range l.users {
		users.addExtension(row["domain"], row["userid"])
		contexts[row["domain"]] = cmp.Or(contexts[row["domain"]], row["context"])
	}
	for _, r := range l.registrations {
		registered.addExtension(r.Domain, r.User)
	}
	for _, row := range l.Agents {
		user, domain := esl.Contact(row["contact"])
		agents.addExtension(domain, user)
		user, domain = esl.AddressedUser(row["contact"])
		agents.addExtension(domain, user)
	}
	t := &Tenant{Domain: o.Domain, NoCallCenter: l.Missing, Domains: sorted(slices.Collect(maps.Keys(users)), slices.Collect(maps.Keys(registered)))}
	if l.fusionPBX { // its agents' contacts name a domain, never a context
		t.FusionPBX, t.Domains = true, sorted(t.Domains, slices.Collect(maps.Keys(agents)))
	}
	if t.Domain == "" && len(t.Domains) != 1 {
		return nil, fmt.Errorf("%w: specify --domain; domains with phones: %s", ErrDomain, cmp.Or(strings.Join(t.Domains, ", "), "none"))
	} else if t.Domain == "" {
		t.Domain = t.Domains[0]
	}
	t.DisplayNames = l.displayNames(t.Domain)
	t.UserContext = contexts[t.Domain]
	t.Context = cmp.Or(o.Context, t.UserContext, t.Domain)
	names := []string{t.Domain}
	if t.Stations = sorted(users[t.Domain], registered[t.Domain], agents[t.Domain]); len(t.Stations) > 0 { // else the context would hide a misspelt domain
		names, t.Stations = append(names, t.Context), sorted(t.Stations, agents[t.Context])
	}
	t.Registered = sorted(registered[t.Domain])
	for _, row := range l.Queues {
		if name, of, _ := strings.Cut(row["name"], "@"); slices.Contains(names, of) && !slices.Contains(t.Stations, name) {
			t.Queues = append(t.Queues, name)
		}
	}
	t.Queues = sorted(t.Queues)
	return t, nil
}

func (l lists) displayNames(domain string) map[string]string {
	names := make(map[string]string)
	for _, row := range l.users {
		user, name := row["userid"], strings.TrimSpace(row["effective_caller_id_name"])
		if row["domain"] == domain && name != "" && name != user {
			names[user] = strings.ToValidUTF8(name, "\uFFFD")
		}
	}
	return names
}

// Empty returns an error if the lists have nothing of the tenant, as when its domain is misspelt.
func (t *Tenant) Empty() error {
	if len(t.Stations)+len(t.Queues) > 0 {
		return nil
	}
	return fmt.Errorf("domain %s has no listed or registered phone and no queue; domains with phones: %s", t.Domain, cmp.Or(strings.Join(t.Domains, ", "), "none"))
}
