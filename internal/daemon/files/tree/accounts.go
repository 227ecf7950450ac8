package tree

import (
	"fmt"
	"os/user"
	"strconv"
)

type (
	ownerIDs   struct{ user, group int }
	ownerNames struct{ user, group string }
)

// accounts translates owners, and remembers the results for one scan or installation.
type accounts struct {
	names map[ownerIDs]ownerNames
	ids   map[ownerNames]ownerIDs
}

func newAccounts() accounts { return accounts{map[ownerIDs]ownerNames{}, map[ownerNames]ownerIDs{}} }

func (a accounts) namesOf(ids ownerIDs) ownerNames {
	names, known := a.names[ids]
	if !known {
		names = ownerNames{strconv.Itoa(ids.user), strconv.Itoa(ids.group)}
		if u, err := user.LookupId(names.user); err == nil {
			names.user = u.Username
		}
		if g, err := user.LookupGroupId(names.group); err == nil {
			names.group = g.Name
		}
		a.names[ids] = names
	}
	return names
}

func (a accounts) idsOf(e Entry) (ownerIDs, error) {
	names := ownerNames{e.User, e.Group}
	ids, known := a.ids[names]
	if known {
		return ids, nil
	}
	if u, err := user.Lookup(e.User); err == nil {
		e.User = u.Uid
	}
	if g, err := user.LookupGroup(e.Group); err == nil {
		e.Group = g.Gid
	}
	// A number that has a name only on this host is another account.
	if _, err := fmt.Sscan(e.User+" "+e.Group, &ids.user, &ids.group); err != nil || a.namesOf(ids) != names {
		return ids, fmt.Errorf("its owner %s does not exist on this node; create that user and group", Quote(names.user+":"+names.group))
	}
	a.ids[names] = ids
	return ids, nil
}
