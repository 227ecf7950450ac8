package mirror

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"

	"linuxha/internal/host/devmapper"
)

// DRBD holds its disk exclusively, and a secondary's device cannot be read. So the disk is attached through a
// linear device of the same size, the layer, whose table a snapshot can change while DRBD runs.

// deviceName returns the name of one of a volume's device-mapper devices. Those are short and in ASCII, so
// a hash keeps the names of two volumes apart.
func deviceName(volume, purpose string) devmapper.Device {
	readable := regexp.MustCompile(`[^\w.-]`).ReplaceAllString(volume, "_")
	hash := sha256.Sum256([]byte(volume))
	return devmapper.Device(fmt.Sprintf("ha-%.60s-%x-%s", readable, hash[:4], purpose))
}

func (d *drbd) layer() devmapper.Device { return deviceName(d.id, "disk") }

func linearTable(sectors int64, disk string) devmapper.Table {
	return devmapper.Table{Sectors: sectors, Target: "linear", Args: []string{disk, "0"}}
}

// backingDevice returns the device through which DRBD uses a disk. A copy has no layer if version 0.8 has
// started it, or if the host lacks device-mapper.
func (d *drbd) backingDevice(disk string) string {
	if path := d.layer().Path(); path != "" {
		return path
	}
	return disk
}

// diskBelow undoes backingDevice. It prefers the configured name of the disk.
func (d *drbd) diskBelow(backing string) string {
	if backing != d.layer().Path() {
		return backing
	}
	below := d.layer().Below()
	configured, _ := d.disk() // Without one, the kernel's name has to do.
	if device, _ := filepath.EvalSymlinks(configured); device == below {
		return configured
	}
	return below
}

// addLayer only logs a failure, because a copy must start even if it can have no snapshot.
func (d *drbd) addLayer(ctx context.Context, disk string) {
	d.layerMu.Lock()
	defer d.layerMu.Unlock()
	size, err := sizeOf(disk)
	if err == nil {
		err = d.layer().Create(ctx, linearTable(size/devmapper.SectorSize, disk))
	}
	if err != nil {
		d.host.Log.Warn("a volume's disk is attached directly, and can have no snapshot", "volume", d.id, "error", err)
	}
}

// removeLayer frees the disk, which DRBD must not have attached.
func (d *drbd) removeLayer(ctx context.Context) error {
	if d.layer().Path() == "" {
		return nil
	}
	return d.layer().Remove(ctx)
}

// abandonLayer is removeLayer for a stop, which must not fail because udev or a snapshot still uses the layer.
func (d *drbd) abandonLayer(ctx context.Context) {
	if d.layer().Path() == "" {
		return
	}
	if err := d.layer().RemoveWhenClosed(ctx); err != nil {
		d.host.Log.Warn("cannot remove the device below a volume", "volume", d.id, "error", err)
	}
}

// changeLayer gives the layer the table that change derives from the present one. The lock keeps the end of a
// snapshot from restoring the size that the layer had before its enlargement.
func (d *drbd) changeLayer(ctx context.Context, change func(sectors int64, disk string) devmapper.Table) error {
	d.layerMu.Lock()
	defer d.layerMu.Unlock()
	present, err := d.layer().Table(ctx)
	if err != nil {
		return err
	}
	if len(present.Args) == 0 {
		return errors.New("the device below the volume has no disk")
	}
	if next := change(present.Sectors, present.Args[0]); next.String() != present.String() {
		return d.layer().Replace(ctx, next)
	}
	return nil
}

// enlargeLayer lets DRBD see the present size of the disk.
func (in *instance) enlargeLayer(ctx context.Context) error {
	if in.layer().Path() == "" {
		return nil
	}
	release, err := in.excludeSnapshots(ctx, notNow{errors.New("the volume is being enlarged")})
	if err != nil {
		return err
	}
	defer release()
	size, err := sizeOf(in.layer().Below())
	if err != nil {
		return err
	}
	return in.changeLayer(ctx, func(sectors int64, disk string) devmapper.Table {
		return linearTable(max(sectors, size/devmapper.SectorSize), disk)
	})
}
