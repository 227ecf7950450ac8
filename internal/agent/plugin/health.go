package plugin

// Health is how a resource does on this node.
type Health int

const (
	Absent    Health = iota // it is stopped, or being started or stopped, or its monitor has failed
	Unhealthy               // it runs, but a check has failed or has not passed yet
	Healthy
)
