// Package read makes the model of a situation: what is configured, what runs where by
// the histories of the nodes, and what that demands of each resource by itself.
package read

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// Input is a run while it is read, with what only reading remembers.
type Input struct {
	*model.Run
	Before *Input // that has evaluated the same configuration at the same moment; nil: none

	inHistory map[string]*model.Resource   // by the names in history that are no ids of resources
	namesakes map[string][]*model.Resource // by id: stand-ins for history called like something configured

	tags          map[string][]string // tag → references
	templateUsers map[string][]string // template → resources made from it
	tickets       map[string]*cluster.TicketStatus
	guests        []guest // found while reading nodes; each implies a connection

	stopLater        []*model.Resource // containers that their contents' failures stop
	deferred         []deferredCheck   // comparisons that must wait for placement ...
	deferredFailures []deferredCheck   // ... and those of failures

	resourceSlab model.Slab[model.Resource]
}

// New begins to read a situation.
func New(config *cluster.Config, status *cluster.Status, now time.Time, opts model.Options) *Input {
	return &Input{
		Run:       model.New(config, status, now, opts),
		inHistory: map[string]*model.Resource{}, namesakes: map[string][]*model.Resource{},
		tags: map[string][]string{}, templateUsers: map[string][]string{}, tickets: map[string]*cluster.TicketStatus{},
	}
}

// ReadState reads configuration and status: what there is and what it does.
func (rn *Input) ReadState() {
	rn.readOptions()
	rn.readNodes()
	rn.readResources()
	rn.IndexNodes()
	rn.initialScores()
	rn.readStatus()
}

// Read reads all input and applies what decides about each resource by itself.
func (rn *Input) Read() {
	rn.ReadState()

	rn.applyHealth()
	rn.ReadLocations()
	rn.readColocations()
	rn.readOrders()
	rn.readTickets()

	rn.holdGuests()
	rn.applyNodeCriteria()
	rn.builtinColocations()
	rn.builtinOrders()
	rn.compareHistory()
}
