package lab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"time"
)

// The programs of a web site under load.
const (
	NginxProgram = "/usr/sbin/nginx"
	NftProgram   = "/usr/sbin/nft"
	WrkProgram   = "/usr/bin/wrk"
)

// NginxCommand runs the site that ConfigureNginx writes.
const NginxCommand = NginxProgram + " -c /etc/site.conf"

const siteConfig = `daemon off;
pid /run/site.pid;
error_log /var/log/site.log;
events {}
http {
  access_log off;
  client_header_timeout 10m;
  server {
    listen 80;
    listen [::]:80;
    if (-f /run/broken) { return 500; }
    location / { return 200 "$hostname\n"; } # outside a location, keepalive_requests is ignored
  }
}
`

// ConfigureNginx gives each node a site that answers with its name, or fails while /run/broken exists.
func (l *Lab) ConfigureNginx(ctx context.Context) (err error) {
	for _, host := range l.Nodes() {
		err = errors.Join(err, l.WriteFile(ctx, host, "/etc/site.conf", siteConfig))
	}
	return err
}

// Traffic is what wrk has counted.
type Traffic struct {
	Requests, Failed int
	PerSecond        float64
	Report           string
}

// UnderTraffic calls work while the client requests a page as fast as it can, on 16 connections
// that it keeps and, if mixed, on 4 that it opens for each request.
func (l *Lab) UnderTraffic(ctx context.Context, addr netip.Addr, mixed bool, work func() error) (t Traffic, err error) {
	url := fmt.Sprintf("http://%v/", netip.AddrPortFrom(addr, ServiceTarget.Port()))
	start := fmt.Sprintf("rm -f /run/wrk.*; run() { %s -t1 -d1h --timeout 5s \"${@:2}\" %s >/run/wrk.$1.log 2>&1 </dev/null & echo $! >>/run/wrk.pids; }; run kept -c16", WrkProgram, url)
	if mixed {
		start += "; run new -c4 -H 'Connection: close'"
	}
	shell := func(script string) (string, error) {
		out, stderr, err := l.Output(ctx, Client, "bash", "-c", script)
		if err != nil {
			err = fmt.Errorf("wrk: %w: %s%s", err, out, stderr)
		}
		return out, err
	}
	if _, err := shell(start); err != nil {
		return t, err
	}
	const margin = 500 * time.Millisecond
	if err = Sleep(ctx, margin); err == nil {
		err = work()
	}
	if err == nil {
		err = Sleep(ctx, margin)
	}
	report, stopErr := shell(`kill -INT $(cat /run/wrk.pids) || { cat /run/wrk.*.log; exit 1; }
		for i in $(seq 100); do [ -z "$(grep -L Requests/sec /run/wrk.*.log)" ] && exec cat /run/wrk.*.log; sleep 0.1; done; exit 1`)
	if err == nil {
		err = stopErr
	}
	sum := func(pattern string) (total float64) {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(report, -1) {
			for _, number := range match[1:] {
				n, _ := strconv.ParseFloat(number, 64) // the pattern admits only numbers
				total += n
			}
		}
		return total
	}
	failed := sum(`connect (\d+), read (\d+), write (\d+), timeout (\d+)`) + sum(`Non-2xx or 3xx responses: (\d+)`)
	return Traffic{int(sum(`(\d+) requests in`)), int(failed), sum(`Requests/sec: +([\d.]+)`), report}, err
}
