package node

import "context"

// Stalemate describes a cluster that can never elect a leader, because too many voters run on outdated data.
type Stalemate struct {
	// Outdated are the voters whose data is a rejected copy, or has another history.
	Outdated []string
	// Unreachable are the voters that have not responded. Their data may be newer.
	Unreachable []string
	// Newest is the responding voter from which a recovery loses least.
	Newest string
}

// Stalemate queries the voters. It returns nil if one of them has a leader, or if they could still elect one.
func (n *Node) Stalemate(ctx context.Context) *Stalemate {
	if n.Role().LeaderKnown() {
		return nil
	}
	voters := votersOf(n.KnownMembers())
	responses := n.takeCensus(ctx, voters, n.isEdge).responses
	responses[n.o.ID] = n.standing()
	for _, s := range responses {
		if s.Leader != "" && !s.Out {
			return nil
		}
	}
	var found Stalemate
	var newest standing
	usable := 0
	for _, m := range voters {
		id := string(m.ID)
		s, responds := responses[id]
		switch {
		case !responds:
			found.Unreachable = append(found.Unreachable, id)
			usable++
			continue
		case s.Disk != diskOf(m): // it has lost its data, or was recovered
			continue
		case s.Outdated:
			found.Outdated = append(found.Outdated, id)
		default:
			usable++
		}
		if newest.ID == "" || s.isNewerThan(newest) {
			newest = s
		}
	}
	if len(found.Outdated) == 0 || 2*usable > len(voters) {
		return nil
	}
	found.Newest = newest.ID
	return &found
}

// isNewerThan prefers data that is not outdated, and then the longer Raft log.
func (s standing) isNewerThan(other standing) bool {
	if s.Outdated != other.Outdated {
		return other.Outdated
	}
	return s.Last > other.Last
}
