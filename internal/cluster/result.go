package cluster

// Result codes of OCF agents (HistoryEntry.RC).
const (
	CodeOK               = 0
	CodeError            = 1 // soft: elsewhere or later it may work
	CodeArgs             = 2 // hard: not on this node
	CodeUnimplemented    = 3
	CodePermission       = 4
	CodeNotInstalled     = 5 // hard; of a probe: not running
	CodeNotConfigured    = 6 // fatal: on no node
	CodeNotRunning       = 7
	CodePromoted         = 8
	CodeFailedPromoted   = 9
	CodeHalfStarted      = 187 // of a stop, our own: a part may still run, as after a failed start; it blocks the resource
	CodeUnhealthy        = 188 // of a start, our own: it has not passed its checks in time
	CodeNotReady         = 189 // of a start, our own: what the node lacks comes back by itself, and is told then
	CodeDegraded         = 190 // as CodeOK, flagged
	CodeDegradedPromoted = 191 // as CodePromoted, flagged
	CodePending          = 193 // Pacemaker's, of what is under way
)

// Execution statuses (HistoryEntry.Status).
const (
	StatusPending       = -1
	StatusDone          = 0 // the agent answered: its code counts
	StatusCancelled     = 1
	StatusTimeout       = 2
	StatusNotSupported  = 3
	StatusError         = 4 // the agent did not answer; the outcome is unknown
	StatusHardError     = 5
	StatusFatalError    = 6
	StatusNotInstalled  = 7 // there is no such agent on this node
	StatusNotConnected  = 8
	StatusInvalid       = 9
	StatusNoFenceDevice = 10
	StatusNoSecrets     = 11
)
