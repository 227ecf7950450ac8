package faults_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

const (
	appHost   = "www.example.test"
	filesHost = "files.example.test"
	shopHost  = "shop.example.test"
)

// installSite sets up three sites with HTTPS: an application behind a proxy, static files, and a shop
// on the default pool of PHP-FPM, which has five workers.
const installSite = `
# Other labs that boot on the same disk would cause warnings of slow syncs.
mount -t tmpfs -o size=64m,mode=700 state /var/lib/ha
echo 'hosts: files' >/etc/nsswitch.conf
echo '127.0.0.1 backend' >>/etc/hosts
mkdir -p /etc/ssl/certs /etc/nginx/tls /srv/volume /srv/site /srv/sessions /srv/shop
cd /etc/nginx
cp /srv/shared/*.pem tls
cp tls/good.pem tls/site.pem
cat tls/ca.pem >>/etc/ssl/certs/ca-certificates.crt

for page in front index.html download; do printf $page >/srv/volume/$page; done
truncate -s 1G /srv/volume/large
mount --bind /srv/volume /srv/site
mount -t tmpfs -o size=1m sessions /srv/sessions
echo '<?php echo strtolower("SHOP");' >/srv/shop/index.php
echo '<?php sleep(3); echo "found";' >/srv/shop/search.php

rm -f sites-enabled/*
echo 'ssl_certificate tls/site.pem; ssl_certificate_key tls/key.pem;' >conf.d/tls.conf
cat >sites-enabled/default <<'END'
server {
  listen 80 default_server;
  return 301 https://$host$request_uri;
}
END
cat >sites-enabled/app <<END
server {
  listen 443 ssl;
  server_name ` + appHost + `;
  if (-f /run/maintenance) { return 503; }
  location / { proxy_pass http://backend:9000; }
}
END
cat >sites-enabled/files <<END
server {
  listen 443 ssl;
  server_name ` + filesHost + `;
  root /srv/site;
  location = /server { return 200 \$hostname; }
}
END
cat >sites-enabled/shop <<END
server {
  listen 443 ssl;
  server_name ` + shopHost + `;
  root /srv/shop;
  index index.php;
  if (-f /srv/shared/deploying) { return 503; }
  location ~ [.]php {
    include snippets/fastcgi-php.conf;
    fastcgi_pass unix:/run/php/$PHP.sock;
  }
}
END
cp sites-enabled/* /root

cat >/etc/systemd/system/backend.service <<END
[Service]
User=www-data
ExecStart=/usr/local/bin/backend 127.0.0.1:9000
END
systemctl enable --quiet nginx
systemctl start backend $PHP nginx
curl --noproxy '*' -fsS --retry 20 --retry-delay 1 --retry-connrefused http://127.0.0.1:9000/
`

func protectUnit(unit string) string {
	return `
case $TAKEOVER in
haproxy) ha protect ` + unit + ` --health-port ` + faults.HealthPortNumber + ` --yes ;;
*) ha protect ` + unit + ` --address $ADDRESS --takeover $TAKEOVER --yes ;;
esac`
}

// backend is the application. It needs its page, and room for a session file.
func backend(w http.ResponseWriter, r *http.Request) {
	if _, err := os.Stat("/run/slow"); err == nil {
		time.Sleep(1300 * time.Millisecond)
	}
	session := filepath.Join("/srv/sessions", r.RemoteAddr)
	defer os.Remove(session)
	page, err := os.ReadFile("/srv/site/front")
	if err := errors.Join(err, os.WriteFile(session, page, 0o600)); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Write(page)
}

func site(t *testing.T) faults.Service { return siteWith(t, certificates(t)) }

// siteWith takes the result of certificates.
func siteWith(t *testing.T, files map[string]string) faults.Service {
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	for _, program := range []string{lab.NginxProgram, lab.NftProgram, "/usr/sbin/logrotate", "/usr/sbin/haproxy", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	php, _ := filepath.Glob("/lib/systemd/system/php*-fpm.service") // the pattern is valid
	if php == nil {
		t.Skip("PHP-FPM is not installed")
	}
	self, err := os.Executable()
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(files["ca.pem"]))
	return faults.Service{
		Name: "nginx", Nodes: 2, Stateless: true, BalancedPort: 443, Detection: failedPage(3),
		Functions: "PHP=" + strings.TrimSuffix(filepath.Base(php[0]), ".service"),
		Install: func(t *testing.T, l *lab.Lab) string {
			for name, text := range files {
				must(t, os.WriteFile(filepath.Join(l.SharedDir(), name), []byte(text), 0o600))
			}
			return "ln -s " + labtest.Share(t, l, self) + " /usr/local/bin/backend" + installSite
		},
		Protect: protectUnit("nginx"),
		Requests: map[string]faults.Request{
			"front page": get(roots, "https://"+appHost+"/", "front"),
			"download":   get(roots, "https://"+filesHost+"/download", "download"),
			"shop":       get(roots, "https://"+shopHost+"/", "shop"),
		},
		Sites: map[string]string{"front page": appHost, "download": filesHost, "shop": shopHost},
	}
}

// get requests a page, and verifies its content.
func get(roots *x509.CertPool, url, want string, own ...tls.Certificate) faults.Request {
	return func(ctx context.Context, dial faults.Dial, _ int) error {
		page, err := fetch(ctx, dial, roots, url, own...)
		if err == nil && page != want {
			return fmt.Errorf("another page: %.20q", page)
		}
		return err
	}
}

// servingNode asks nginx for the name of its host.
func servingNode(ctx context.Context, dial faults.Dial) (string, error) {
	return fetch(ctx, dial, nil, "https://"+filesHost+"/server")
}

// fetch requests a page on a new connection. Without roots it accepts any certificate.
func fetch(ctx context.Context, dial faults.Dial, roots *x509.CertPool, url string, own ...tls.Certificate) (string, error) {
	config := &tls.Config{RootCAs: roots, InsecureSkipVerify: roots == nil, CurvePreferences: []tls.CurveID{tls.X25519}}
	config.Certificates = own
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	if password, has := request.URL.User.Password(); has {
		request.SetBasicAuth(request.URL.User.Username(), password)
	}
	conn, err := dial(map[string]uint16{"http": 80, "https": 443}[request.URL.Scheme])
	if err != nil {
		return "", err
	}
	defer conn.Close()
	transport := http.Transport{
		TLSClientConfig: config, DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
	}
	response, err := transport.RoundTrip(request)
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		invalid.Detail = "" // it has the time, which would make each failure a new one
		return "", invalid
	} else if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", errors.New(response.Status)
	}
	page, err := io.ReadAll(response.Body)
	return string(page), err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
