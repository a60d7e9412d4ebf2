package operator

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/transport/api/apipb"
)

func (s *Service) ownServiceUses() (rows []*apipb.ServiceUse) {
	for _, u := range s.o.Activity.ServiceUses() {
		rows = append(rows, &apipb.ServiceUse{
			Client: u.Client, Switch: u.Switch, Service: u.Service,
			Sent: u.Sent, Rejected: u.Rejected, Altered: u.Altered, Errors: u.Errors, Dropped: u.Dropped,
		})
	}
	return rows
}

// combineServiceUses sorts the nodes' rows, and adds up those of one client and service.
func combineServiceUses(rows []*apipb.ServiceUse) (combined []*apipb.ServiceUse) {
	order := func(a, b *apipb.ServiceUse) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.Switch, b.Switch), cmp.Compare(a.Service, b.Service))
	}
	slices.SortFunc(rows, order)
	var sum *apipb.ServiceUse
	for _, row := range rows {
		if sum == nil || order(sum, row) != 0 {
			sum = &apipb.ServiceUse{Client: row.Client, Switch: row.Switch, Service: row.Service}
			combined = append(combined, sum)
		}
		sum.Sent += row.Sent
		sum.Rejected += row.Rejected
		sum.Altered += row.Altered
		sum.Errors = sortedUnion(sum.Errors, row.Errors)
		sum.Dropped = sortedUnion(sum.Dropped, row.Dropped)
	}
	return combined
}

func sortedUnion(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}
