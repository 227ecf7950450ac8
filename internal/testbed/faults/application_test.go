package faults_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestApplicationFaults(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "python3", "mkfs.ext4")
	for _, row := range applicationFaults {
		for _, place := range row.On {
			t.Run(fmt.Sprintf("%s.%s", row.Name, place), func(t *testing.T) {
				t.Parallel()
				faults.Run(t, notes, row, place, faults.Fence)
			})
		}
	}
}

// notes is a server with SQLite on a shared disk. The reference host has a disk of its own.
var notes = faults.Service{
	Name:      "notes",
	Nodes:     2,
	Detection: failedCheck,
	DataDisk:  32,
	Functions: `
if $CLUSTERED; then DISK=/dev/shared; else DISK=/dev/local; fi
begin() {
	mkfs.ext4 -q -N 256 $DISK
	mount $DISK /srv/disk
	install -d -o notes -g notes /srv/disk/notes
	systemctl start notes
	until ss -Hltn sport 8080 | grep -q .; do sleep 0.1; done
}
# What the administrator of a single host does.
revive() { $CLUSTERED || { systemctl stop notes; umount /srv/disk || true; mount $DISK /srv/disk; systemctl start notes; }; }
as_notes() { setpriv --reuid notes --regid notes --clear-groups "$@"; }
# All I/O fails while this host's loop device begins beyond the end of the disk.
disk_offset() { python3 -c "
import fcntl, os, struct
fd, info = os.open('$DISK', os.O_RDONLY), bytearray(232)
fcntl.ioctl(fd, 0x4c05, info)
struct.pack_into('Q', info, 24, $1)
fcntl.ioctl(fd, 0x4c04, info)"; }
# Succeeds once the status has a text.
shows() { for i in $(seq 30); do ! ha status | grep -q "$1" || return 0; sleep 1; done; ha status; false; }`,
	Install: func(t *testing.T, l *lab.Lab) string {
		return `
install ` + labtest.Share(t, l, "testdata/notes.py") + ` /usr/local/bin/notes
groupadd -g 870 notes
useradd -r -u 870 -g notes notes
mkdir /srv/disk
ln -s /srv/disk/notes /var/lib/notes
printf '[Service]\nUser=notes\nExecStart=/usr/local/bin/notes\n' >/usr/lib/systemd/system/notes.service
systemctl daemon-reload`
	},
	Start:   "begin",
	Protect: "begin; ha protect notes --address $ADDRESS --data /var/lib/notes --check 'curl -sf --noproxy 127.0.0.1 127.0.0.1:8080' --yes",
	Requests: map[string]faults.Request{"row": func(ctx context.Context, dial faults.Dial, serial int) error {
		_, err := askNotes(ctx, dial, strconv.Itoa(serial))
		return err
	}},
	Audit: func(s faults.Survivors) faults.Audit {
		ctx, cancel := context.WithTimeout(s.T.Context(), 30*time.Second)
		defer cancel()
		var rows []int
		list, err := askNotes(ctx, s.ToCluster, "all")
		if err == nil {
			err = json.Unmarshal(list, &rows)
		}
		stored := faults.Writes{"row": rows}
		return faults.Audit{Err: err, Stored: stored, Restored: stored} // it has no backup
	},
}

func askNotes(ctx context.Context, dial faults.Dial, path string) ([]byte, error) {
	conn, err := dial(8080)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprintf(conn, "GET /%s HTTP/1.0\r\n\r\n", path)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", response.Status, body)
	}
	return body, err
}
