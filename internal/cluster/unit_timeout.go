package cluster

import "time"

// Where the configuration sets no timeout, a systemd unit starts and stops within its own
// timeouts. Only the node knows those. So the operation is planned with MaxUnitTimeout, which is
// how long the leader waits for its result, and with UnitTimeout among its properties, which
// tells the node to shorten that.

// MaxUnitTimeout bounds the timeout that is derived from a unit.
const MaxUnitTimeout = 24 * time.Hour

// UnitTimeout marks an operation whose timeout the node derives from the unit.
var UnitTimeout = NVPair{Name: "timeout_from", Value: "unit"}

// DefaultsToUnitTimeout reports whether an action without a configured timeout gets the unit's.
// A configuration that was read from a CIB keeps Pacemaker's default.
func (c *Config) DefaultsToUnitTimeout(agent Agent, action string) bool {
	isUnitJob := action == "start" || action == "stop"
	return c.Origin == OriginNative && agent.MayBeUnit() && isUnitJob
}
