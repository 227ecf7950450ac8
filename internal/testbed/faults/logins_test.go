package faults_test

import (
	"crypto/tls"
	"fmt"
	"testing"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

const (
	loginHost  = "crm.example.test"
	mutualHost = "admin.example.test"
)

// installLogins adds two sites that nginx refuses by itself to a check, without asking their back end.
const installLogins = `
echo 'staff:{PLAIN}secret' >/etc/nginx/htpasswd
cat >/etc/nginx/sites-enabled/logins <<END
server {
  listen 443 ssl;
  server_name ` + loginHost + `;
  auth_basic staff;
  auth_basic_user_file htpasswd;
  location / { proxy_pass http://backend:9001; }
  location = /health { auth_basic off; proxy_pass http://backend:9001; }
}
server {
  listen 443 ssl;
  server_name ` + mutualHost + `;
  ssl_client_certificate tls/ca.pem;
  ssl_verify_client on;
  ssl_verify_depth 2;
  location / { proxy_pass http://backend:9002; }
}
END
sed s/9000/9001/ /etc/systemd/system/backend.service >/etc/systemd/system/crm.service
sed s/9000/9002/ /etc/systemd/system/backend.service >/etc/systemd/system/admin.service
systemctl start crm admin
systemctl reload nginx
`

// siteWithLogins is the usual site, and a client that has a password and a certificate.
func siteWithLogins(t *testing.T) faults.Service {
	files := certificates(t)
	s := siteWith(t, files)
	install := s.Install
	s.Install = func(t *testing.T, l *lab.Lab) string { return install(t, l) + installLogins }
	own, err := tls.X509KeyPair([]byte(files["good.pem"]), []byte(files["key.pem"]))
	must(t, err)
	s.Requests["login"] = get(nil, "https://staff:secret@"+loginHost+"/", "front")
	s.Requests["client certificate"] = get(nil, "https://"+mutualHost+"/", "front", own)
	s.Detection = failedPage(5)
	s.Sites["login"], s.Sites["client certificate"] = loginHost, mutualHost
	return s
}

// A spare with a dead back end is either unfit, or its site is on the list of what is not verified.
func TestBackEndsBehindLogins(t *testing.T) {
	tier.Release(t)
	stops := func(unit, listed string) faults.Row {
		return faults.Row{Name: unit + "-down", Do: "systemctl stop " + unit, Undo: "systemctl start " + unit, Listed: listed}
	}
	for name, c := range map[string]struct {
		row    faults.Row
		remedy string
	}{
		"login":              {row: stops("crm", loginHost)},
		"client-certificate": {row: stops("admin", mutualHost)},
		"login-with-remedy":  {row: stops("crm", ""), remedy: fmt.Sprintf("\nha protect nginx --check https://%s/health --yes", loginHost)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := siteWithLogins(t)
			s.Protect += c.remedy
			faults.Run(t, s, c.row, faults.Spare, faults.VRRP)
		})
	}
}
