package ownset

import (
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

// A listing can include a subscription that is just being made or deleted, as when a hoteling guest logs on.
func TestSubscriptionOfALaterListingIsNotAdopted(t *testing.T) {
	withCover(t, func(r *rig) {
		guest := &device{name: "1001", user: "guest"}
		r.set.compareWithList(nil, []xsi.Subscription{{SubscriptionID: "passing", TargetID: guest.user, Event: xsi.PackageDoNotDisturb}})
		if adopted := r.set.adopt(guest, xsi.PackageDoNotDisturb); adopted {
			r.Error("the device has a subscription that may no longer exist")
		}
	})
}
