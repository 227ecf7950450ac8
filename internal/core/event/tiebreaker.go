package event

import "linuxha/internal/cluster/tiebreaker"

// TiebreakerAnswered is the result of Ready.Tiebreaker.
type TiebreakerAnswered tiebreaker.Answer

func (TiebreakerAnswered) isEvent() {}
