package storage

import (
	"errors"
	"fmt"
	"maps"
	"os/user"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// firstLoginID is where the accounts of people begin. Those below it get their IDs in the order in
// which packages are installed.
const firstLoginID = 1000

// accounts are IDs as in cluster.StorageRecord.
type accounts map[string]string

// accountsOf returns those of a unit's users, of the owners of its directories, and the system
// accounts that own an entry of those.
func accountsOf(users, directories []string) accounts {
	uids, gids := map[string]bool{}, map[string]bool{}
	for _, name := range users {
		if u, err := user.Lookup(name); err == nil {
			uids[u.Uid], gids[u.Gid] = true, true
		}
	}
	for _, directory := range directories {
		for i, path := range append([]string{resolve(directory)}, entriesOf(directory)...) {
			var stat unix.Stat_t
			if unix.Lstat(path, &stat) == nil && (i == 0 || max(stat.Uid, stat.Gid) < firstLoginID) {
				uids[idText(stat.Uid)], gids[idText(stat.Gid)] = true, true
			}
		}
	}
	return NameAccounts(uids, gids)
}

// NameAccounts returns the IDs by the names of their accounts. It leaves out root, and IDs without a name.
func NameAccounts(uids, gids map[string]bool) map[string]string {
	found := accounts{}
	for id := range uids {
		if u, err := user.LookupId(id); err == nil && id != "0" {
			found["user "+u.Username] = id
		}
	}
	for id := range gids {
		if g, err := user.LookupGroupId(id); err == nil && id != "0" {
			found["group "+g.Name] = id
		}
	}
	return found
}

// CheckAccounts fails unless this host has the accounts that NameAccounts has returned on another.
func CheckAccounts(other map[string]string) error {
	if difference := accounts(other).mismatch(); difference != "" {
		return errors.New(difference)
	}
	return nil
}

// localID returns "" for an account that this host lacks.
func localID(account string) string {
	if name, isUser := strings.CutPrefix(account, "user "); isUser {
		if u, err := user.Lookup(name); err == nil {
			return u.Uid
		}
	} else if g, err := user.LookupGroup(strings.TrimPrefix(account, "group ")); err == nil {
		return g.Gid
	}
	return ""
}

// mismatch describes an account that differs on this host, a user before a group, or returns "".
func (a accounts) mismatch() string {
	for _, account := range slices.Backward(slices.Sorted(maps.Keys(a))) {
		switch id := localID(account); id {
		case a[account]:
		case "":
			return fmt.Sprintf("the %s does not exist; create it with ID %s", account, a[account])
		default:
			return fmt.Sprintf("the %s has ID %s, but %s on the node that last served; give it the same ID", account, id, a[account])
		}
	}
	return ""
}
