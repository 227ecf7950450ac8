package cluster

import (
	"maps"
	"slices"
	"strings"
)

// TicketAttribute sets what a ticket manager such as booth notes with a ticket; an empty
// value removes it (format 4). The cluster decides nothing by it.
type TicketAttribute struct {
	Ticket string `json:"ticket"`
	Name   string `json:"name"`
	Value  string `json:"value,omitempty"`
}

// Limits of a ticket's attributes: their number, and the bytes of a name with its value.
const (
	maxTicketAttributes    = 64
	maxTicketAttributeSize = 1024
)

// SameState tells whether two tickets mean the same to the scheduler.
func (t Ticket) SameState(o Ticket) bool {
	return t.ID == o.ID && t.Granted == o.Granted && t.Standby == o.Standby && t.LastGranted.Equal(o.LastGranted)
}

// ticketsWith returns a copy of the tickets, and in it the one of a name, which may be new.
func (s *State) ticketsWith(id string) ([]Ticket, *Ticket) {
	tickets := slices.Clone(s.Tickets)
	i, found := slices.BinarySearchFunc(tickets, id, func(t Ticket, id string) int { return compareText(t.ID, id) })
	if !found {
		tickets = slices.Insert(tickets, i, Ticket{ID: id})
	}
	return tickets, &tickets[i]
}

func (a *applier) ticketAttribute(c *TicketAttribute) *Rejection {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
	switch {
	case c.Ticket == "":
		return reject(RefusedInvalid, "a ticket needs a name")
	case len(c.Name)+len(c.Value) > maxTicketAttributeSize:
		return reject(RefusedInvalid, "name and value of a ticket's attribute have at most %d bytes", maxTicketAttributeSize)
	case strings.IndexAny(c.Name, letters) != 0 || strings.Trim(c.Name, letters+"0123456789-.") != "": // it becomes a name in XML
		return reject(RefusedInvalid, "attribute %q: begin with a letter, and use letters, digits and _ - .", c.Name)
	case slices.Contains([]string{"id", "granted", "standby", "last-granted"}, c.Name):
		return reject(RefusedInvalid, "%s of a ticket is not set as an attribute: grant or revoke it, or put it in standby", c.Name)
	}
	tickets, t := a.s.ticketsWith(c.Ticket)
	attributes := map[string]string{}
	maps.Copy(attributes, t.Attributes)
	if attributes[c.Name] = c.Value; c.Value == "" {
		delete(attributes, c.Name)
	}
	if len(attributes) > maxTicketAttributes {
		return reject(RefusedInvalid, "a ticket has at most %d attributes", maxTicketAttributes)
	}
	t.Attributes, a.s.Tickets = attributes, tickets
	return nil
}
