package faults_test

import (
	"time"

	"linuxha/internal/testbed/faults"
)

var (
	onHolder = []faults.Place{faults.Serving}
	onSpare  = []faults.Place{faults.Spare}
)

const (
	notePID  = "systemctl show -P MainPID notes >/run/notes-pid\n"
	samePID  = "systemctl show -P MainPID notes | diff /run/notes-pid -\n"
	fillDisk = "for i in $(seq 20); do as_notes dd if=/dev/zero of=/var/lib/notes/fill$i bs=1k conv=fsync || true; done\n"
	// A move includes a restart, so the reference host gets one too.
	moveOrRestart = "\nif $CLUSTERED; then ha resource move --wait 1m notes; else systemctl restart notes; fi"
)

var applicationFaults = []faults.Row{
	// The server and its host.
	{Name: "killed", On: onHolder, Do: "systemctl kill -s KILL notes", Undo: "revive", FailsOver: true},
	{Name: "frozen", On: onHolder, Do: "systemctl kill -s STOP notes", Undo: "revive", FailsOver: true, Detection: hungApplication},
	{Name: "power-cut", On: onHolder, PowerCut: true, Undo: "revive", FailsOver: true},

	// The disk under the server.
	{
		Name: "disk-full", On: onHolder,
		Do:   notePID + fillDisk,
		Then: "shows '/srv/disk on .* is full'",
		Undo: samePID + "rm /var/lib/notes/fill*",
	},
	{
		Name: "exits-on-a-full-disk", On: onHolder, Lasts: 30 * time.Second, // past the first retry
		Prepare: `echo 'ExecStartPre=sh -c "head -c 200k /dev/zero >>/var/lib/notes/started"' >>/usr/lib/systemd/system/notes.service; systemctl daemon-reload`,
		Do:      "systemd-run -u shell -p Type=exec --working-directory /srv/disk sleep infinity\n" + fillDisk + "systemctl kill notes",
		Then:    "shows '/srv/disk on .* is full'",
		Undo:    "systemctl is-active shell; systemctl stop shell; rm /var/lib/notes/fill*; revive",
	},
	{
		Name: "inodes-exhausted", On: onHolder,
		Do:   notePID + "for i in $(seq 20); do as_notes touch $(seq -f /var/lib/notes/fill%g 300) || true; done",
		Then: "shows '/srv/disk on .* is full'",
		Undo: samePID + "rm /var/lib/notes/fill*",
	},
	{Name: "journal-aborted", On: onHolder, Do: "mount -o remount,abort /srv/disk || true", Undo: "revive", FailsOver: true},
	{
		Name: "unmounted", On: onHolder, Do: "umount --lazy /srv/disk", FailsOver: true,
		Undo: "revive; ! $CLUSTERED || ha resource cleanup", // a restart in place may have failed
	},
	{Name: "path-lost", On: onHolder, Do: "disk_offset 2**40", Undo: "disk_offset 0; revive", FailsOver: true},

	// A spare that could not use the data.
	{Name: "path-lost", On: onSpare, Do: "disk_offset 2**40", Then: "shows 'cannot read /dev/shared'", Undo: "disk_offset 0; revive"},
	{
		Name: "device-missing", On: onSpare, Harmless: true,
		Do: "mv /dev/shared /dev/gone", Then: "shows 'no block device /dev/shared'", Undo: "mv /dev/gone /dev/shared",
	},
	{
		Name: "devices-swapped", On: onSpare, Harmless: true,
		Prepare: "! $CLUSTERED || mkfs.ext4 -q /dev/local",
		Do:      "ln --backup /dev/local /dev/shared", Then: "shows 'not the file system that last served'", Undo: "mv /dev/shared~ /dev/shared",
	},
	{
		Name: "other-user-id", On: onSpare, Harmless: true,
		Do: "sed -i s/^notes:x:870/notes:x:871/ /etc/passwd", Then: "shows 'user notes has ID 871'", Undo: "sed -i s/^notes:x:871/notes:x:870/ /etc/passwd",
	},
	{
		Name: "link-replaced-by-directory", On: onSpare, Harmless: true,
		Do:   "rm /var/lib/notes; install -d -o notes /var/lib/notes",
		Then: "shows 'not on shared storage'",
		Undo: "rmdir /var/lib/notes; ln -s /srv/disk/notes /var/lib/notes",
	},
	{
		Name: "package-upgraded", On: onSpare, Harmless: true,
		// Like dpkg with a directory of the package, after the spare's first inspection.
		Do:   "for i in $(seq 30); do [ -d /var/lib/notes ] || sleep 1; done; [ -d /var/lib/notes ] || { rm /var/lib/notes; mkdir /var/lib/notes; }",
		Then: "test -L /var/lib/notes",
	},

	// A second user of the disk.
	{
		Name: "fstab-line", On: []faults.Place{faults.All}, Harmless: true,
		Do: `echo "$DISK /srv/disk ext4 defaults 0 0" >/etc/fstab`, Then: `shows "fstab on $SERVING"; shows "fstab on $SPARE"`,
		Undo: "sed -i s/defaults/noauto/ /etc/fstab",
	},
	{
		Name: "mount-unit-enabled", On: onSpare, Harmless: true,
		Do: `printf "[Mount]\nWhat=$DISK\nWhere=/backup\n[Install]\nWantedBy=multi-user.target\n" >/etc/systemd/system/backup.mount
			systemctl enable backup.mount`,
		Then: `shows "backup.mount on $SPARE mounts the disk"`,
		Undo: "systemctl disable backup.mount",
	},
	{
		Name: "mounted-for-a-backup", On: onSpare, Harmless: true,
		Do:   "! $CLUSTERED || mount -o ro,noload $DISK /mnt",
		Then: "shows 'control, at /mnt'; shows 'may be damaged'",
		Undo: "! $CLUSTERED || { umount /mnt; ha resource cleanup; }", // only an administrator can rule out damage
	},
	{Name: "started-by-hand", On: onSpare, Harmless: true, Do: "systemctl start notes || true", Then: "! systemctl is-active notes"},
	{
		Name: "busy-during-a-move", On: onHolder, Harmless: true,
		Do: "systemd-run -p Type=exec --working-directory /srv/disk sleep infinity" + moveOrRestart,
	},
	{
		Name: "sandbox-during-a-move", On: onHolder, Harmless: true,
		Do:   "systemd-run -u sandbox -p Type=forking unshare --mount setsid -f sleep infinity" + moveOrRestart,
		Undo: "systemctl is-active sandbox; ! $CLUSTERED || ! grep -qs /srv/disk /proc/$(systemctl show -P MainPID sandbox)/mounts",
	},
}
