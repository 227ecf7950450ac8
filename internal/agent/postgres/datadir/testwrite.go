package datadir

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// diskErrors show a read-only or failing file system, unlike those of a full one or a missing directory.
var diskErrors = []unix.Errno{unix.EIO, unix.EROFS, unix.EUCLEAN, unix.EBADMSG, unix.ESTALE, unix.ENOTCONN, unix.ETIMEDOUT, unix.ENXIO, unix.ENODEV}

// TestWrites syncs a block to each file system of the data, the WAL and the tablespaces, until one
// fails. It calls next before it touches a directory, since that may never return.
func (d Dir) TestWrites(next func(dir string)) error {
	return d.asOwner(func() error {
		next(d.Path)
		tested := map[[2]uint64]bool{}
		for _, dir := range append([]string{d.Path, d.file("pg_wal")}, d.tablespaces()...) {
			next(dir)
			var s unix.Statx_t
			err := unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_MNT_ID, &s)
			if mount := [2]uint64{unix.Mkdev(s.Dev_major, s.Dev_minor), s.Mnt_id}; err == nil && !tested[mount] {
				tested[mount], err = true, testWrite(dir)
			}
			if errno, _ := errors.AsType[unix.Errno](err); slices.Contains(diskErrors, errno) {
				return errno
			}
		}
		return nil
	})
}

// testWrite uses a file without a name, which no backup or rewind can meet and no crash leaves behind.
func testWrite(dir string) error {
	file, err := os.OpenFile(dir, os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if errors.Is(err, unix.EOPNOTSUPP) { // as on NFS
		path := filepath.Join(dir, "pgsql_tmp.ha") // backups skip this prefix
		os.Remove(path)
		defer os.Remove(path)
		file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	}
	if err != nil {
		return err
	}
	block := make([]byte, 4096)
	rand.Read(block) // zeros need not reach the disk
	_, err = file.Write(block)
	return errors.Join(err, file.Sync(), file.Close())
}
