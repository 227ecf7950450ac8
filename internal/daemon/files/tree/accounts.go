package tree

import (
	"fmt"
	"os/user"
	"strconv"
)

type ownerIDs struct{ user, group int }

// accounts translates users and groups, and remembers the results for one scan or installation.
type accounts struct{ users, groups *register }

// register is the users or the groups of this host. An account without a name goes by its number.
type register struct {
	name   func(id int) string
	number func(name string) string
}

func newAccounts() accounts {
	return accounts{
		users:  &register{cached(userName), cached(userNumber)},
		groups: &register{cached(groupName), cached(groupNumber)},
	}
}

func cached[K comparable](lookUp func(K) string) func(K) string {
	results := map[K]string{}
	return func(key K) string {
		if results[key] == "" {
			results[key] = lookUp(key)
		}
		return results[key]
	}
}

func userName(id int) string {
	if u, err := user.LookupId(strconv.Itoa(id)); err == nil {
		return u.Username
	}
	return strconv.Itoa(id)
}

func groupName(id int) string {
	if g, err := user.LookupGroupId(strconv.Itoa(id)); err == nil {
		return g.Name
	}
	return strconv.Itoa(id)
}

func userNumber(name string) string {
	if u, err := user.Lookup(name); err == nil {
		return u.Uid
	}
	return name
}

func groupNumber(name string) string {
	if g, err := user.LookupGroup(name); err == nil {
		return g.Gid
	}
	return name
}

// id does not accept a number that has a name only on this host: that is another account.
func (r *register) id(name string) (id int, exists bool) {
	id, err := strconv.Atoi(r.number(name))
	return id, err == nil && r.name(id) == name
}

func (a accounts) idsOf(e Entry) (ownerIDs, error) {
	uid, hasUser := a.users.id(e.User)
	gid, hasGroup := a.groups.id(e.Group)
	if !hasUser || !hasGroup {
		return ownerIDs{}, fmt.Errorf("its owner %s does not exist on this node; create that user and group", Quote(e.User+":"+e.Group))
	}
	return ownerIDs{uid, gid}, nil
}
