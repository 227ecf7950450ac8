package event

import "linuxha/internal/tiebreaker"

// TiebreakerAnswered is the result of Ready.Tiebreaker.
type TiebreakerAnswered tiebreaker.Answer

func (TiebreakerAnswered) isEvent() {}
