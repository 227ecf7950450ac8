package datadir

import (
	"errors"
	"io/fs"
	"os/user"
	"strconv"

	"golang.org/x/sys/unix"
)

// asMember is asOwner with the owner's other groups, such as ssl-cert, in place of the daemon's. It looks
// them up only if f needs them, and then repeats f.
func (d Dir) asMember(f func() error) error {
	return d.asOwner(func() error {
		own, err := unix.Getgroups()
		if err != nil || unix.Setgroups(nil) != nil { // it changes only this thread, and needs root
			return f()
		}
		defer unix.Setgroups(own)
		if err = f(); errors.Is(err, fs.ErrPermission) && unix.Setgroups(d.groups()) == nil {
			return f()
		}
		return err
	})
}

func (d Dir) groups() (ids []int) {
	owner, err := user.LookupId(strconv.Itoa(d.UID))
	if err != nil {
		return nil
	}
	groups, _ := owner.GroupIds()
	for _, group := range groups {
		if id, err := strconv.Atoi(group); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}
