package admin

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Limits of the configured clients.
const (
	maxClients     = 1000
	MaxClientItems = 1000 // per list
)

// Identity returns what identifies a client uniquely: the first that it has of tokens,
// applications, certificates and addresses. The others only restrict it.
func Identity(c *fsmpb.Client) (what string, of []string) {
	switch {
	case len(c.GetTokens()) > 0:
		return "token", c.Tokens
	case len(c.GetApplications()) > 0:
		return "application", c.Applications
	case len(c.GetCertificates()) > 0:
		return "certificate", c.Certificates
	}
	return "address", c.GetAddresses()
}

func CheckClient(s *state.Data, p *fsmpb.PutClient) state.Result {
	c := p.Client
	if !state.ValidName(c.GetName()) {
		return state.BadName("client", c.GetName())
	}
	what, own := Identity(c)
	_, exists := s.Clients.Get(c.Name)
	switch {
	case s.Level < state.LevelOperators:
		return state.Refuse("operation", "serviceNotSupported", "client %s: the cluster is at feature level %d and clients need %d; install the newer release on all nodes first", c.Name, s.Level, state.LevelOperators)
	case s.Level < state.LevelApplicationRights && len(c.Tokens)+len(c.Destinations) > 0:
		return state.Refuse("operation", "serviceNotSupported", "client %s: tokens and destinations need feature level %d; upgrade all nodes first", c.Name, state.LevelApplicationRights)
	case s.Level < state.LevelClientGroups && len(c.Groups) > 0:
		return state.Refuse("operation", "serviceNotSupported", "client %s: groups needs feature level %d; upgrade all nodes first", c.Name, state.LevelClientGroups)
	case s.Level < state.LevelClientSwitches && len(c.Switches) > 0:
		return state.Refuse("operation", "serviceNotSupported", "client %s: switches needs feature level %d; upgrade all nodes first", c.Name, state.LevelClientSwitches)
	case s.Level < state.LevelOptionalClients && c.Optional:
		return state.Refuse("operation", "serviceNotSupported", "client %s: optional needs feature level %d; upgrade all nodes first", c.Name, state.LevelOptionalClients)
	case len(own) == 0:
		return state.Refuse("operation", "invalidParameterValue", "client %s can't be told apart: give it addresses, certificates or applications", c.Name)
	case !exists && s.Clients.Len() >= maxClients:
		return state.Refuse("systemResourceAvailibility", "resourceLimitExceeded", "client %s: there are %d already, and no more are allowed", c.Name, maxClients)
	}
	for _, list := range [][]string{c.Addresses, c.Applications, c.Certificates, c.May, c.Dns, c.Tokens, c.Destinations, c.Groups, c.Switches} {
		if i := slices.IndexFunc(list, func(s string) bool { return !state.ValidName(s) }); i >= 0 {
			return state.Refuse("operation", "invalidParameterValue", "client %s has %.40q: give 1 to %d bytes without NUL", c.Name, list[i], state.MaxName)
		}
		if len(list) > MaxClientItems {
			return state.Refuse("operation", "invalidParameterValue", "client %s has a list of %d: %d are allowed; use ranges or prefixes", c.Name, len(list), MaxClientItems)
		}
	}
	mine := make(map[string]bool, len(own))
	for _, id := range own {
		mine[id] = true
	}
	for o := range s.Clients.Values() {
		kind, theirs := Identity(o)
		if i := slices.IndexFunc(theirs, func(id string) bool { return mine[id] }); i >= 0 && kind == what && o.Name != c.Name {
			return state.Refuse("operation", "invalidParameterValue", "client %s has the %s %.40q of client %s: it must lead to one client", c.Name, what, theirs[i], o.Name)
		}
	}
	return state.Result{}
}

func (t *Provisioning) putClient(c *fsmpb.PutClient) state.Result {
	if r := CheckClient(t.Data, c); r.Err != nil {
		return r
	}
	if _, exists := t.Clients.Get(c.Client.Name); exists && c.Seed {
		return state.Result{}
	}
	t.tables.Clients.Put(proto.CloneOf(c.Client))
	t.ClientsChanged = t.Index
	return state.Result{}
}

func (t *Provisioning) deleteClient(name string) state.Result {
	if _, ok := t.Clients.Get(name); ok {
		t.tables.Clients.Delete(name)
		t.ClientsChanged = t.Index
		if t.Level >= state.LevelCisco {
			t.sessions.ExpireClient("client:" + name)
		}
	}
	return state.Result{}
}
