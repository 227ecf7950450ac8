package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"linuxha/internal/host/spawn"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
)

// maxReportLog is how many bytes from the end of a log go into a report.
const maxReportLog = 4 << 20

// reportFiles are those of the host, and the cluster as this daemon sees it.
func (d *Daemon) reportFiles(ctx context.Context, since time.Time) map[string]string {
	files := HostFiles(ctx, d.root, d.options.Version, since)
	state, _ := d.State()
	shown := redact.Copy(redact.New(d.AgentMetadata, state), health.Of(d.View(), d.Warnings()).Status())
	if status, err := json.MarshalIndent(shown, "", "  "); err == nil {
		files["status.json"] = string(status)
	}
	d.addJournals(ctx, files, since)
	return files
}

// HostFiles returns what a report says of this host, by file name. It needs no daemon.
func HostFiles(ctx context.Context, root Root, version string, since time.Time) map[string]string {
	var host strings.Builder
	fmt.Fprintf(&host, "ha %s\n%s\n", version, time.Now().Format(time.RFC3339Nano))
	for _, path := range []string{root.settings(), "/etc/os-release", "/proc/version", "/proc/uptime", "/proc/loadavg", "/proc/pressure/cpu", "/proc/pressure/io", "/proc/meminfo", "/proc/net/dev"} {
		fmt.Fprintf(&host, "\n# %s\n%s", path, tail(path))
	}
	host.WriteString("\n# interfaces\n")
	interfaces, _ := net.Interfaces() // a report has what can be had
	for _, i := range interfaces {
		addresses, _ := i.Addrs()
		fmt.Fprintln(&host, i.Name, i.Flags, "mtu", i.MTU, addresses)
	}
	files := map[string]string{"host.txt": host.String()}
	if exists(root.Log()) {
		files["ha.log"] = tail(root.Log())
	}
	if root == "" && exists("/run/systemd/system") {
		ctx, cancel := context.WithTimeout(ctx, checkTime)
		defer cancel()
		out, err := spawn.Command(ctx, "journalctl", "--unit", unitName, "--output", "short-iso-precise", "--lines", "20000", "--since", fmt.Sprint("@", since.Unix())).CombinedOutput()
		if err != nil {
			out = fmt.Appendln(out, "journalctl:", err)
		}
		files["journal.log"] = lastLines(out)
	}
	return files
}

// tail returns the end of a file, or why it cannot be read.
func tail(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Sprintln(err)
	}
	defer f.Close()
	from := int64(0)
	if info, err := f.Stat(); err == nil {
		from = max(0, info.Size()-maxReportLog-1)
	}
	data, err := io.ReadAll(io.NewSectionReader(f, from, maxReportLog+1))
	if err != nil {
		return fmt.Sprintln(err)
	}
	return lastLines(data)
}

// lastLines cuts a log to size between two lines: half of a secret would not be recognised.
func lastLines(log []byte) string {
	if len(log) <= maxReportLog {
		return string(log)
	}
	_, rest, _ := strings.Cut(string(log[len(log)-maxReportLog:]), "\n")
	return rest
}
