package hotstandby

import (
	"context"
	"slices"

	"github.com/holdline/holdline/transport/xsi"
)

// No error code tells a limit on subscriptions from a missing service, so two tests do.
//
// A limit can apply to each user and package. Another application's subscription to the same user and package, a
// rival, points to that. A limit on the login or the user also prevents a second subscription to calls.

// subject is one package of one user.
type subject struct {
	user  string
	event xsi.Package
}

// otherApplications lists the cluster's other applications in the order of their eviction: the shared one, those
// of silent nodes, and then the nodes' from the last on.
func (p *path) otherApplications() []string {
	nodes := p.host.Nodes()
	slices.Reverse(nodes)
	applications := []string{p.o.Shared.ApplicationID}
	for _, node := range slices.Concat(p.o.State.UnresponsiveNodes(), nodes) {
		if node != p.o.State.Node() {
			applications = append(applications, NamesOf(p.o.Shared, node).ApplicationID)
		}
	}
	return applications
}

// rivals returns those of a subject, in the order of otherApplications.
func (p *path) rivals(ctx context.Context, of subject) (rivals []xsi.Subscription, err error) {
	listed, err := p.conn.Client.Subscriptions(ctx, xsi.SubscriptionQuery{TargetID: of.user})
	for _, application := range p.otherApplications() {
		for _, x := range listed {
			hasPackage := x.Event == of.event || slices.Contains(x.Packages, of.event)
			if hasPackage && x.ApplicationID == application && p.isOfThisSwitch(x) {
				rivals = append(rivals, x)
			}
		}
	}
	return rivals, err
}

// SecondCallPackage returns a package of calls that is not the first of a person's packages.
func SecondCallPackage(packages []xsi.Package) xsi.Package {
	if packages[0] == xsi.PackageBasicCall {
		return xsi.PackageStandardCall
	}
	return xsi.PackageBasicCall
}

// testRoom subscribes a person to a second package of calls, and deletes that subscription again.
func (s server) testRoom(ctx context.Context, user string) error {
	ch, err := s.channel(ctx)
	if err != nil {
		return err
	}
	made, err := s.Subscribe(ctx, user, SecondCallPackage(ch.path.o.Users.PersonPackages()))
	if err == nil {
		_ = s.Unsubscribe(ctx, made.SubscriptionID) // otherwise an audit deletes it
	}
	return err
}

// LacksService implements ownset.Server. A rival with a list of packages does not show that the user has the service.
func (s server) LacksService(ctx context.Context, user string, event xsi.Package) (bool, error) {
	ch, err := s.channel(ctx)
	if err != nil {
		return false, err
	}
	rivals, err := ch.path.rivals(ctx, subject{user, event})
	if err != nil || slices.ContainsFunc(rivals, func(x xsi.Subscription) bool { return x.Event == event }) {
		return false, err
	}
	err = s.testRoom(ctx, user)
	return err == nil, err
}
