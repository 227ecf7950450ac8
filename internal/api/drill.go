package api

import (
	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
)

// DrillRequest asks for a drill, or for what one would do.
type DrillRequest struct {
	Service string `json:"service"`
	Fence   bool   `json:"fence,omitempty"`   // have its node fenced, with all that runs there; needs an admin
	DryRun  bool   `json:"dry_run,omitempty"` // only tell the consequences
	// Consent is that of a dry run. With it the drill is refused if its consequences are others by now.
	Consent string `json:"consent,omitempty"`
}

// DrillPlan is what a drill does. One that would not succeed is refused instead.
type DrillPlan struct {
	Drill      cluster.Drill      `json:"drill"`                // has an ID once it has begun
	Effects    []readiness.Effect `json:"effects"`              // on every service that notices it
	Afterwards []readiness.Effect `json:"afterwards,omitempty"` // what goes back by itself when it is over
	Consent    string             `json:"consent"`
}
