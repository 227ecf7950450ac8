package tree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// keptAttributes pass from a replaced file to its successor on the same host.
var keptAttributes = []string{"security.capability", "security.selinux"}

func ignoreNoAttribute(err error) error {
	if errors.Is(err, unix.ENODATA) || errors.Is(err, unix.EOPNOTSUPP) {
		return nil
	}
	return err
}

// readAttribute returns nil if the file does not have it.
func readAttribute(fd int, name string) ([]byte, error) {
	size, err := unix.Fgetxattr(fd, name, nil)
	if err != nil || size == 0 {
		return nil, ignoreNoAttribute(err)
	}
	value := make([]byte, size)
	size, err = unix.Fgetxattr(fd, name, value)
	return value[:max(size, 0)], ignoreNoAttribute(err)
}

// setAccess gives an open file or directory the owner, ACLs and mode of an entry.
func (a accounts) setAccess(fd int, e Entry) error {
	owner, err := a.idsOf(e)
	if err != nil {
		return err
	}
	if err := unix.Fchown(fd, owner.user, owner.group); err != nil { // first, because it clears setuid
		return err
	}
	acl, mode := e.Local.ACL.withMode(e.Mode), e.Mode
	if e.Local.Known { // the undo of a push by 0.6 must leave a directory's ACLs alone
		err = a.setACL(fd, accessAttribute, acl)
	}
	if e.Local.Known && e.Kind == Directory {
		err = cmp.Or(err, a.setACL(fd, defaultAttribute, e.Local.DefaultACL))
	}
	if err != nil {
		return err
	}
	if acl != "" {
		mode = mode&^0o070 | uint32(acl.limit(tagMask))<<3
	}
	return unix.Fchmod(fd, mode)
}

// keepAttributes comes after the last write and chown, each of which clears capabilities.
func keepAttributes(from, to int) error {
	for _, name := range keptAttributes {
		old, oldErr := readAttribute(from, name)
		given, givenErr := readAttribute(to, name)
		err := cmp.Or(oldErr, givenErr)
		if err == nil && old != nil && !bytes.Equal(old, given) {
			err = unix.Fsetxattr(to, name, old, 0)
		}
		if err != nil {
			return fmt.Errorf("its attribute %s would be lost: %w", name, err)
		}
	}
	return nil
}
