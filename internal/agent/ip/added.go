package ip

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"

	"linuxha/internal/agent/records"
)

// added is an address that a start has put on a link, or that was adopted there.
type added struct {
	Address netip.Prefix `json:"address"`
	Link    int          `json:"link,omitempty"` // its index, which stays when it gets another name; 0: not known
	Boot    string       `json:"boot"`
}

// openAdded reads what starts have added in this boot, by resource. A daemon that kept
// no such records has left what is in o.Started.
func openAdded(o Options) (*records.Store[added], error) {
	_, err := os.Stat(o.Run)
	store, openErr := records.Open(o.Run, func(a *added) error {
		if a.Boot != o.Boot || !a.Address.IsValid() {
			return errors.New("not of this boot")
		}
		return nil
	})
	if openErr != nil || !errors.Is(err, fs.ErrNotExist) {
		return store, openErr
	}
	for resource, address := range o.Started {
		if err := store.Put(resource, added{Address: address, Boot: o.Boot}); err != nil {
			return nil, err
		}
	}
	return store, nil
}

// record notes that the address at p is the resource's.
func (a *Agent) record(resource string, p *place) error {
	return a.added.Put(resource, added{Address: p.prefix, Link: p.index, Boot: a.o.Boot})
}

// startOf returns what a start of resource has added; the zero value is nothing.
func (a *Agent) startOf(resource string) added {
	mine, _ := a.added.Get(resource)
	return mine
}

// isService tells whether addr is here because of some resource.
func (a *Agent) isService(addr netip.Addr) bool {
	for _, resource := range a.added.Names() {
		if a.startOf(resource).Address.Addr() == addr {
			return true
		}
	}
	return false
}

// forget ends the record of what a start has added.
func (a *Agent) forget(resource string) {
	if err := a.added.Remove(resource); err != nil {
		a.o.Log.Error("a later stop would remove the address again, even if another program has added it", "resource", resource, "error", err)
	}
}

// Repair writes records anew that have vanished, and says how many there were.
func (a *Agent) Repair() (int, error) {
	addresses, err := a.added.Repair()
	speakers, speakersErr := a.speaking.Repair()
	claims, claimsErr := a.claims.Repair()
	routes, routesErr := a.routes.Repair()
	return addresses + speakers + claims + routes, errors.Join(err, speakersErr, claimsErr, routesErr)
}
