package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// shopAndBlog writes two sites. The blog fails while /run/blog.down exists.
const shopAndBlog = `mkdir -p /var/log/nginx; cd /etc/nginx/sites-enabled; rm -f *
echo 'server { listen 80; server_name shop.test; return 200 january; }' >shop
echo 'server { listen 80; server_name blog.test; if (-f /run/blog.down) { return 503; } return 200 blog; }' >blog`

func shopAt(address string) string { return "curl -sS -H 'Host: shop.test' " + address }

func editShop(from, to string) string {
	return "sed -i 's|" + from + "|" + to + "|' /etc/nginx/sites-enabled/shop; "
}

// storedAsAgreed holds once a node has made a text part of its current version.
func storedAsAgreed(text string) string {
	return "grep -rqs " + text + " /var/lib/ha/files/nginx/contents"
}

func TestFilesBesideADeploymentTool(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl")
	f, holder, spare := protectedPair(t, "nginx", shopAndBlog+`; echo "# $(hostname)" >>shop`, "files differ between host1 and host2")
	f.await(holder, "ha ready | grep -A1 'files differ.*shop'")
	f.run(holder, "ha ready; ha files push nginx --yes", "replace  /etc/nginx/sites-enabled/shop", "saved in")
	for _, host := range f.Nodes() {
		f.run(host, editShop("january", "june-edition")+"systemctl reload nginx")
	}
	for _, host := range f.Nodes() {
		f.await(host, storedAsAgreed("june-edition"))
	}

	f.run(holder, editShop("return 200 [^;]*", "return 301 https://shop.test/")+"! ha files push nginx --yes", "shop.test", "change the check", spare+": restored")
	f.run(holder, "ha files rollback nginx --force --yes; ha files diff; "+shopAt("localhost"), "are undone", "june-edition")

	// The default server answers the check of a deleted site.
	f.run(spare, "rm /etc/nginx/sites-enabled/shop; systemctl reload nginx")
	f.await(holder, "ha ready | grep 'it lacks /etc/nginx/sites-enabled/shop'")
	f.run(holder, "ha ready || echo exit $?; ! ha node standby --if-safe "+holder, "exit 3", "--force' on "+holder)
	f.run(holder, "ha files push nginx --force --yes")
	f.await(holder, "ha ready >/dev/null")

	// A check that fails everywhere blocks no push.
	for _, host := range []string{spare, holder} {
		f.run(host, "touch /run/blog.down")
	}
	f.await(holder, "ha status | grep blog.test")
	f.run(holder, editShop("june", "july")+"ha files push nginx --yes; "+shopAt("10.77.1.100"), "blog.test failed before", "july")
}

func TestFilesDeployedWhileAHostIsOff(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl")
	f := filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1}), t}
	for _, host := range f.Nodes() {
		f.run(host, shopAndBlog+"; systemctl start nginx")
	}
	f.run("host1", "ha init --name web --link 10.77.1.1")
	f.run("host2", "ha join 10.77.1.1 --token TOKEN")
	f.run("host3", "ha join 10.77.1.1 --token TOKEN")
	f.await("host1", "ha is -q host3 online")
	f.run("host1", "ha protect nginx --address 10.77.1.100 --takeover vrrp --yes")
	f.await("host3", storedAsAgreed("january"))
	f.run("host3", "systemctl stop ha")
	running := []string{"host1", "host2"}
	for _, host := range running {
		f.run(host, editShop("january", "june-edition")+"echo '# new' >/etc/nginx/conf.d/new.conf; systemctl reload nginx")
	}
	for _, host := range running {
		f.await(host, storedAsAgreed("june-edition"))
	}

	f.run("host3", "systemctl start ha")
	f.await("host1", "ha ready | grep 'it lacks /etc/nginx/conf.d/new.conf'")
	f.run("host3", "ha status; ! ha files push nginx --yes", "was edited on")
	f.run("host1", "ha files push nginx --yes")
	f.await("host1", shopAt("10.77.1.3")+" | grep june-edition && ha ready >/dev/null")
}

func TestFilesOfANewHost(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl")
	f := filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1}), t}
	for _, host := range []string{"host1", "host2"} {
		f.run(host, shopAndBlog+"; touch /etc/needed; echo 'include /etc/needed;' >>shop; systemctl start nginx")
	}
	f.run("host1", "ha init --name web --link 10.77.1.1")
	f.run("host2", "ha join 10.77.1.1 --token TOKEN")
	f.run("host1", "ha protect nginx --address 10.77.1.100 --takeover vrrp --yes")
	f.await("host1", storedAsAgreed("january"))
	f.run("host2", "systemctl disable --now ha")
	f.await("host1", "ha node remove host2")

	f.run("host3", "mkdir -p /var/log/nginx; ha join 10.77.1.1 --token TOKEN")
	f.await("host1", "ha status | grep 'host3 has not yet received.*validate fails'")
	f.run("host1", "ha ready || echo exit $?; ! ha node standby host1 --if-safe", "exit 3")
	f.run("host3", "! ha files push nginx --yes", "host3 is new")
	f.run("host3", "touch /etc/needed")
	f.await("host1", "ha events | grep 'host3 has caught up.*saved in'")
	f.run("host3", "readlink /var/lib/ha/files/nginx/edits/*/etc/nginx/sites-enabled/default")
	f.await("host1", "ha node standby host1 --if-safe")
	f.await(lab.Client, shopAt("10.77.1.100")+" | grep january")
}

func TestFilesWithAccountsAndMountsOfEachHost(t *testing.T) {
	tier.Release(t)
	Need(t, "acl")
	f := filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}
	f.run("host1", "ha init --name web --link 10.77.1.1")
	f.run("host2", "ha join 10.77.1.1 --token TOKEN")
	f.run("host1", `useradd -u 3001 shop; mkdir /etc/shop; cd /etc/shop; echo one >key; chmod 600 key; setfacl -m u:shop:r key
{ ha config show; printf 'files "keys" {\npaths = ["/etc/shop"]\nexclude = ["/etc/shop/own"]\n}\n'; } >/root/c.hcl; ha apply --yes /root/c.hcl`)
	f.await("host1", "ha files diff | grep 'add .*key'")
	f.run("host1", "! ha files push keys --yes", "its ACL names shop", "nor copied: /etc/shop/own")
	f.run("host2", "useradd -u 3002 shop")
	f.run("host1", "ha files push keys --yes; ha files diff")
	f.run("host2", "runuser -u shop cat /etc/shop/key; systemd-run -p Type=exec -p BindReadOnlyPaths=/etc/shop/key:/run/key sleep 1d", "one")
	f.run("host1", "echo two >/etc/shop/key; ha files push keys --yes", "warning: /etc/shop/key: a bind mount")
}
