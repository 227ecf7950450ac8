package labtest

import (
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
)

// MoveToSharedDisk formats lab.SharedDevice with a copy of a host's directory, and mounts it there.
// The lab needs Spec.DataDisk, and the directory's service must be stopped.
func MoveToSharedDisk(t testing.TB, l *lab.Lab, host, directory string) {
	t.Helper()
	Shell(t, l, host, fmt.Sprintf(`disk=%s directory=%q new=$(mktemp -d)
		mkfs.ext4 -q $disk
		mount $disk $new
		rmdir $new/lost+found
		cp -a "$directory/." $new
		umount $new
		mount $disk "$directory"`, lab.SharedDevice, directory))
}
