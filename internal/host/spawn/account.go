package spawn

import (
	"cmp"
	"errors"
	"fmt"
	"os/user"
	"strconv"
	"syscall"
)

// Account is the user that a program runs as.
type Account struct {
	Credential  *syscall.Credential // nil: the daemon's
	Environment []string            // names the user and its home directory
}

// ErrGroup marks an error of LookUpAccount that is about the group.
var ErrGroup = errors.New("group")

// LookUpAccount finds a user, root by default, with a group that is by default its own. Without
// either, the account is the daemon's.
func LookUpAccount(name, group string) (Account, error) {
	if name == "" && group == "" {
		return Account{Environment: []string{"USER=root", "LOGNAME=root", "HOME=/root"}}, nil
	}
	name = cmp.Or(name, "root")
	u, err := user.Lookup(name)
	if err != nil {
		return Account{}, err
	}
	gid := u.Gid
	if group != "" {
		g, err := user.LookupGroup(group)
		if err != nil {
			return Account{}, fmt.Errorf("there is no %w %s", ErrGroup, group)
		}
		gid = g.Gid
	}
	all, err := u.GroupIds()
	if err != nil {
		return Account{}, fmt.Errorf("groups of %s: %w", name, err)
	}
	ids := make([]uint32, 0, len(all)+2)
	for _, text := range append([]string{u.Uid, gid}, all...) {
		id, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return Account{}, fmt.Errorf("id of %s: %w", name, err)
		}
		ids = append(ids, uint32(id))
	}
	return Account{
		Credential:  &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[2:]},
		Environment: []string{"USER=" + u.Username, "LOGNAME=" + u.Username, "HOME=" + u.HomeDir},
	}, nil
}
