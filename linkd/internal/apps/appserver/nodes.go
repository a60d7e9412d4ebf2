package appserver

import "strings"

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
}

// nodes is GET /v1/nodes: the listeners of the switch on all nodes, whether they run or not.
func (s *Server) nodes(q *request) (any, *problem) {
	if _, p := q.query(); p != nil {
		return nil, p
	}
	list := nodeList{Node: s.d.Node, Listeners: []listenerURL{}}
	for n := range q.v.Nodes() {
		for _, x := range q.v.Subscriptions(n.Id).GetItems() {
			if x.Switch == q.sw && x.Url != "" {
				list.Listeners = append(list.Listeners, listenerURL{n.Id, x.Url})
			}
		}
	}
	return list, nil
}
