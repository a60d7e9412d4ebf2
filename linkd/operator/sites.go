package operator

import (
	"cmp"
	"context"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Sites implements the call of this name.
func (s *Service) Sites(ctx context.Context, req *connect.Request[apipb.SitesRequest]) (*connect.Response[apipb.SitesResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Sites, s.sites)
}

func (s *Service) sites(v *fsm.State, _ *apipb.SitesRequest) (*apipb.SitesResponse, error) {
	calls, withoutSite := callsBySite(v)
	r := &apipb.SitesResponse{Applied: s.applied(v), Sites: status.Sites(v, calls), CallsWithoutSite: withoutSite}
	r.Sites = withLinks(v, r.Sites)
	for sw := range v.Switches() {
		r.DnsWithoutSite += uint32(v.Census(sw.Name).Devices)
	}
	for _, site := range r.Sites {
		r.DnsWithoutSite -= min(site.Dns, r.DnsWithoutSite)
	}
	if s.cutOff() { // nobody here knows how the others are
		for _, i := range r.Sites {
			i.CutOff, i.OutOfService = true, i.Dns
		}
	}
	return r, nil
}

// callsBySite counts a call at each of its sites.
func callsBySite(v *fsm.State) (calls map[string]uint32, withoutSite uint32) {
	calls = make(map[string]uint32)
	for c := range v.Calls() {
		sites := c.Sites // of its former parties
		if v.Sited() {
			sites = v.SitesOf(c)
		}
		for _, site := range sites {
			calls[site]++
		}
		if len(sites) == 0 {
			withoutSite++
		}
	}
	return calls, withoutSite
}

// withLinks adds the enabled links to their sites, which stay sorted by name.
func withLinks(v *fsm.State, sites []*apipb.SiteInfo) []*apipb.SiteInfo {
	byName := func(site *apipb.SiteInfo, name string) int { return cmp.Compare(site.Name, name) }
	for _, sw := range survival.Configured(v).Switches {
		for _, link := range sw.Links {
			if link.Site == "" {
				continue
			}
			i, listed := slices.BinarySearchFunc(sites, link.Site, byName)
			if !listed {
				sites = slices.Insert(sites, i, &apipb.SiteInfo{Name: link.Site})
			}
			sites[i].Links = append(sites[i].Links, link.Name)
		}
	}
	return sites
}
