package mirror

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// checkEmpty refuses directories whose files a new volume would hide from the service.
func checkEmpty(directories []string) error {
	for _, directory := range directories {
		entries, err := os.ReadDir(directory)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if len(entries) > 0 {
			return fmt.Errorf("%s has files, which an empty volume would hide; remove the block, and let 'ha protect --disk' create the volume and copy the files", directory)
		}
	}
	return nil
}

// mirrorDirectories creates each directory below root, empty, and with the owner and mode that it has on this host.
func mirrorDirectories(root string, directories []string) error {
	for _, directory := range directories {
		model := syscall.Stat_t{Mode: 0o755}
		if err := syscall.Stat(directory, &model); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: %w", directory, err)
		}
		// Only root may enter the parents, because those on the host may be what protects the data.
		path := filepath.Join(root, directory)
		if err := os.MkdirAll(path, 0o700); err != nil {
			return err
		}
		if err := os.Chown(path, int(model.Uid), int(model.Gid)); err != nil {
			return err
		}
		if err := syscall.Chmod(path, model.Mode&^syscall.S_IFMT); err != nil {
			return err
		}
	}
	return nil
}
