package tree

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ACL is a POSIX access control list, or "". It has names, since IDs differ between hosts: each line
// is the tag, permissions and quoted account of one rule.
type ACL string

const ruleFormat = "%d %d %q\n"

// The attributes and their encoding; see acl(5) and linux/posix_acl_xattr.h.
const (
	accessAttribute  = "system.posix_acl_access"
	defaultAttribute = "system.posix_acl_default"
	aclVersion       = 2
	aclHeaderSize    = 4
	aclRuleSize      = 8

	tagOwner       = 0x01
	tagUser        = 0x02
	tagOwningGroup = 0x04
	tagGroup       = 0x08
	tagMask        = 0x10
	tagOther       = 0x20
)

type rule struct {
	tag, permissions uint16
	account          string
}

func (a ACL) rules() (rules []rule) {
	for line := range strings.Lines(string(a)) {
		var r rule
		_, _ = fmt.Sscanf(line, ruleFormat, &r.tag, &r.permissions, &r.account) // the kernel refuses a bad rule
		rules = append(rules, r)
	}
	return rules
}

func (a ACL) with(r rule) ACL {
	return a + ACL(fmt.Sprintf(ruleFormat, r.tag, r.permissions, r.account))
}

// limit returns the permissions of the owning group's rule or of the mask. A missing one limits nothing.
func (a ACL) limit(tag uint16) uint16 {
	for _, r := range a.rules() {
		if r.tag == tag {
			return r.permissions
		}
	}
	return 0o7
}

// unmask turns the group bits of a mode from the ACL's mask into what the owning group may do.
func (a ACL) unmask(mode uint32) uint32 {
	denied := 0o7 &^ uint32(a.limit(tagOwningGroup))
	return mode &^ (denied << 3)
}

// withMode gives the owner, the owning group and others the permissions of a mode. Named accounts
// keep exactly what they may do now, even if the mask has to grow.
func (a ACL) withMode(mode uint32) (result ACL) {
	group, mask := uint16(mode>>3&0o7), a.limit(tagMask)
	for _, r := range a.rules() {
		switch r.tag {
		case tagOwner:
			r.permissions = uint16(mode >> 6 & 0o7)
		case tagOwningGroup:
			r.permissions = r.permissions&^mask | group
		case tagUser, tagGroup:
			r.permissions &^= group &^ mask
		case tagMask:
			r.permissions |= group
		case tagOther:
			r.permissions = uint16(mode & 0o7)
		}
		result = result.with(r)
	}
	return result
}

// Unmask corrects the entries of release 0.6, whose modes have the mask of an ACL. It assumes that
// they had the ACLs of own.
func (t Tree) Unmask(own Tree) Tree {
	var corrections []Change
	for _, e := range t.Entries {
		if e.Local.Known || e.Kind == Link {
			continue
		}
		if acl := own.Find(e.Path).Local.ACL; acl != "" {
			e.Mode = acl.unmask(e.Mode)
			corrections = append(corrections, Change{New: e})
		}
	}
	return t.Apply(corrections)
}

// SameACLs reports whether e has the ACLs of o, apart from what its mode determines.
func (e Entry) SameACLs(o Entry) bool {
	return e.Local.ACL.withMode(o.Mode) == o.Local.ACL && e.Local.DefaultACL == o.Local.DefaultACL
}

func (a accounts) decodeACL(data []byte) (acl ACL) {
	for i := aclHeaderSize; i+aclRuleSize <= len(data); i += aclRuleSize {
		r := rule{tag: binary.LittleEndian.Uint16(data[i:]), permissions: binary.LittleEndian.Uint16(data[i+2:])}
		if r.tag == tagUser || r.tag == tagGroup {
			r.account = a.of(r.tag).name(int(binary.LittleEndian.Uint32(data[i+4:])))
		}
		acl = acl.with(r)
	}
	return ACL(strings.Join(slices.Sorted(strings.Lines(string(acl))), "")) // the kernel's order depends on IDs
}

func (a accounts) encodeACL(acl ACL) ([]byte, error) {
	rules := acl.rules()
	slices.SortStableFunc(rules, func(x, y rule) int { return int(x.tag) - int(y.tag) })
	data := binary.LittleEndian.AppendUint32(nil, aclVersion)
	for _, r := range rules {
		id, exists := -1, true
		if r.tag == tagUser || r.tag == tagGroup {
			id, exists = a.of(r.tag).id(r.account)
		}
		if !exists {
			return nil, fmt.Errorf("its ACL names %s, which does not exist on this node; create that user or group", Quote(r.account))
		}
		data = binary.LittleEndian.AppendUint16(data, r.tag)
		data = binary.LittleEndian.AppendUint16(data, r.permissions)
		data = binary.LittleEndian.AppendUint32(data, uint32(id))
	}
	return data, nil
}

func (a accounts) of(tag uint16) *register {
	if tag == tagUser {
		return a.users
	}
	return a.groups
}

// setACL also removes an ACL that a new file has inherited from its directory.
func (a accounts) setACL(fd int, attribute string, acl ACL) error {
	if acl == "" {
		return ignoreNoAttribute(unix.Fremovexattr(fd, attribute))
	}
	data, err := a.encodeACL(acl)
	if err != nil {
		return err
	}
	err = unix.Fsetxattr(fd, attribute, data, 0)
	if errors.Is(err, unix.EOPNOTSUPP) {
		return errors.New("it has an ACL, and the file system here has none; enable ACLs, or exclude it")
	}
	return err
}
