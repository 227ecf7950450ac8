package watchdog

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/atomicfile"
)

// sysfs does not show the options of softdog. This file finds them in the kernel's log, and failing that,
// in the places from which a load takes them.

// softdogOptions is what matters of the options of one load of the module.
type softdogOptions struct {
	// Known is not set if the options were only inferred, because modprobe also takes them as arguments.
	Known    bool   `json:"known"`
	Fault    string `json:"fault,omitempty"` // the option with which it may not reset the host in time
	NoWayOut bool   `json:"nowayout,omitempty"`
	OwnLoad  bool   `json:"own_load,omitempty"` // Another load would not improve them.
	Load     uint64 `json:"load"`               // from loadID
}

func (o softdogOptions) isIdeal() bool { return o.Known && o.Fault == "" && !o.NoWayOut }

// loadID differs between two loads of the module in one boot, because sysfs does not reuse its inode numbers.
func loadID() uint64 {
	var stat unix.Stat_t
	_ = unix.Stat(softdogModule, &stat) // A built-in driver has no directory, and only one load.
	return stat.Ino
}

// store keeps the options for the time when the kernel's log has lost them. After a failure, they are unknown then.
func (o softdogOptions) store(record string) {
	o.Load = loadID()
	text, _ := json.Marshal(o) // Plain data never fails.
	_ = atomicfile.Write(record, text, 0o644)
}

func findOptions(record string, isModule bool) softdogOptions {
	var stored softdogOptions
	if text, err := os.ReadFile(record); err == nil && json.Unmarshal(text, &stored) == nil && stored.Load == loadID() {
		return stored
	}
	if logged := optionsInLog(kernelLog()); logged.Known {
		logged.store(record)
		return logged
	}
	if isModule {
		return parseOptions(configuredOptions())
	}
	builtIn := parseOptions(optionsInCommandLine(readWord("/proc/cmdline")))
	builtIn.Known = true
	return builtIn
}

// parseOptions reads words of the form NAME=VALUE, of which the last one for each name counts.
func parseOptions(text string) (o softdogOptions) {
	values := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(strings.Trim(word, "()"), "=")
		values[strings.ReplaceAll(name, "-", "_")] = strings.Trim(value, `"`)
	}
	isSet := func(name string) bool { return !slices.Contains([]string{"", "0", "n", "N"}, values[name]) }
	o.NoWayOut = isSet("nowayout")
	switch {
	case isSet("soft_noboot"):
		o.Fault = "soft_noboot"
	case values["soft_reboot_cmd"] != "" && !isSet("soft_panic"): // It then waits up to a minute for the drivers to shut down.
		o.Fault = "soft_reboot_cmd"
	}
	return o
}

// optionsInLog reads the lines that the last load has printed.
func optionsInLog(log string) softdogOptions {
	var last string
	for line := range strings.Lines(log) {
		_, message, _ := strings.Cut(line, "softdog: ")
		switch {
		case strings.Contains(message, "initialized. soft_noboot="):
			last = message
		case last != "" && strings.Contains(message, "soft_reboot_cmd="):
			last += strings.ReplaceAll(message, "<not set>", "")
		}
	}
	o := parseOptions(last)
	o.Known = last != ""
	return o
}

// kernelLog is empty if it cannot be read.
func kernelLog() string {
	size, err := unix.Klogctl(unix.SYSLOG_ACTION_SIZE_BUFFER, nil)
	if err != nil {
		return ""
	}
	buffer := make([]byte, 2*size) // The text has prefixes that the buffer lacks.
	n, err := unix.Klogctl(unix.SYSLOG_ACTION_READ_ALL, buffer)
	if err != nil {
		return ""
	}
	return string(buffer[:n])
}

// configuredOptions returns those that a load would get now. modprobe includes the kernel's command line.
func configuredOptions() (options string) {
	configuration, _ := modprobe(context.Background(), "--showconfig") // Without it, the options are unknown anyway.
	for line := range strings.Lines(configuration) {
		if own, found := strings.CutPrefix(line, "options softdog "); found {
			options += " " + own
		}
	}
	return options
}

func optionsInCommandLine(line string) (options string) {
	for word := range strings.FieldsSeq(line) {
		if own, found := strings.CutPrefix(word, "softdog."); found {
			options += " " + own
		}
	}
	return options
}
