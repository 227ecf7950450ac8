package storage

import (
	"os"
	"strings"
)

func readFstab() string {
	text, _ := os.ReadFile("/etc/fstab") // a host need not have one
	return string(text)
}

// automaticMount returns the mount point of a line that mounts m's disk at boot, by 'mount -a' or on
// access, or "". identity may be empty.
func automaticMount(fstab string, m Mount, identity string) string {
	disk := deviceOf(m.Device)
	for line := range strings.Lines(fstab) {
		fields := strings.Fields(line)
		if len(fields) < 2 || devicePath(fields[0]) == "" {
			continue
		}
		if len(fields) > 3 && hasOption(fields[3], "noauto") && !hasOption(fields[3], "x-systemd.automount") {
			continue
		}
		source, directory := devicePath(fields[0]), strings.ReplaceAll(fields[1], `\040`, " ")
		sameName := source == devicePath(m.Device) || source == devicePath(identity)
		if sameName || disk != 0 && deviceOf(source) == disk || resolve(directory) == resolve(m.Directory) {
			return directory
		}
	}
	return ""
}

func fstabObstacle(directory string) string {
	return "/etc/fstab mounts " + directory + " automatically; remove that line, or add the option noauto"
}
