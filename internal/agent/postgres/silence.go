package postgres

import (
	"time"

	"linuxha/internal/cluster"
)

// silence finds that the replicas of a primary have stopped replying without closing their streams. Waiting
// commits do not always show that, because a partition also keeps the clients away.
type silence struct {
	standbys  string    // the set that it concerns, or "" if commits need no replica
	lastReply time.Time // or since when none was expected
	lasts     bool
}

// follow takes one inspection, with the time at which each stream's last reply was first seen. It returns the
// newest of those while the silence lasts, also after the streams have timed out.
func (s *silence) follow(standbys string, replies map[string]time.Time, now time.Time) time.Time {
	expectsReplies := standbys != "" && (len(replies) > 0 || s.lasts)
	if !expectsReplies || standbys != s.standbys {
		s.standbys, s.lastReply = standbys, now
	}
	for _, seen := range replies {
		s.lastReply = cluster.Later(s.lastReply, seen)
	}
	if s.lasts = now.Sub(s.lastReply) > hangsAfter; !s.lasts {
		return time.Time{}
	}
	return s.lastReply
}
