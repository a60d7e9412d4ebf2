package appserver

import (
	"net/url"
	"slices"
	"strings"
)

// PublicURL is where applications reach the listener. address is the host and port that the node
// advertises for it.
func (o Options) PublicURL(address string) string {
	switch {
	case o.URL != "":
		return strings.TrimSuffix(o.URL, "/")
	case o.TLS != nil:
		return "https://" + address
	}
	return "http://" + address
}

// listenerURL is an application listener of a node.
type listenerURL struct {
	Node string `json:"node"`
	URL  string `json:"url"`
}

type nodeList struct {
	Node      string        `json:"node"` // that responds
	Listeners []listenerURL `json:"listeners"`
	Switches  []string      `json:"switches,omitempty"` // on a listener of several
}

// nodes is GET /v1/nodes: the listeners for the whole scope on all nodes, whether they run or not.
func (s *Server) nodes(q *request) (any, *problem) {
	if _, p := q.query(); p != nil {
		return nil, p
	}
	list := nodeList{Node: s.d.Node, Listeners: []listenerURL{}}
	if s.o.Switches != nil {
		list.Switches = q.scope
	}
	for n := range q.v.Nodes() {
		served := make(map[string]int) // switches of the scope, by URL
		for _, x := range q.v.Subscriptions(n.Id).GetItems() {
			if x.Url == "" || !slices.Contains(q.scope, x.Switch) {
				continue
			}
			if served[x.Url]++; served[x.Url] == len(q.scope) {
				list.Listeners = append(list.Listeners, listenerURL{n.Id, x.Url})
			}
		}
	}
	return list, nil
}

// mayBeBalanced reports whether a load balancer may have chosen this node for a request. That is
// impossible if no other node has a listener, or if the request went to a URL that only this node has.
func (s *Server) mayBeBalanced(q *request) bool {
	var alternative, ownURL bool
	for n := range q.v.Nodes() {
		for _, x := range q.v.Subscriptions(n.Id).GetItems() {
			switch {
			case x.Url == "":
			case n.Id == s.d.Node:
				ownURL = ownURL || hasHost(x.Url, q.Host)
			case hasHost(x.Url, q.Host):
				return true
			default:
				alternative = true
			}
		}
	}
	return alternative && !ownURL
}

// hasHost reports whether an HTTPS request to a URL has this Host header.
func hasHost(address, host string) bool {
	const defaultPort = ":443"
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" {
		return false
	}
	return strings.EqualFold(strings.TrimSuffix(u.Host, defaultPort), strings.TrimSuffix(host, defaultPort))
}
