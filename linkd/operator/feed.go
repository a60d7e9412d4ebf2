package operator

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A reader decodes at most part records of the past at once, and skips at most skippedPart.
const part, skippedPart = 256, 8192

// everyRecord is the filter of a reader that skips nothing.
func everyRecord(fsm.FeedItem) bool { return true }

// readFeed reads on in the feed after a place, and returns the one up to which it did. What the feed has can take
// seconds to read, and readers may ask as often as they like: so they take turns, and together half of one
// processor at most. Only the records that pass the filter are decoded. each returns false when it has enough.
func (s *Service) readFeed(ctx context.Context, feed *fsm.Feed, at fsm.Position, filter func(fsm.FeedItem) bool, each func(*fsm.Record) bool) (fsm.Position, error) {
	for first := true; first || at.Before(feed.Last()); first = false {
		if err := ctx.Err(); err != nil {
			return at, err
		}
		select {
		case s.feedTurn <- struct{}{}:
		case <-ctx.Done():
			return at, ctx.Err()
		}
		records, began := make([]*fsm.Record, 0, part), time.Now()
		end, skipped, full := at, 0, false
		err := feed.Scan(at, func(i fsm.FeedItem) bool {
			if end = i.At(); filter(i) {
				records = append(records, i.Record())
			} else {
				skipped++
			}
			full = len(records) == part || skipped == skippedPart
			return !full
		})
		if full {
			pause(ctx, time.Since(began))
		}
		<-s.feedTurn
		if err != nil {
			return at, err
		}
		for _, r := range records {
			if !each(r) {
				return fsm.PositionOf(r.Position), nil
			}
		}
		at = end
	}
	return at, nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
