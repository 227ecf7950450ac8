# How each agent is played, or why it is not; Case in catalog.go explains the fields. The resource
# is called "it". Every address here is one of the lab, and no service may look for others.

# Networks.

agent "ocf:heartbeat:IPaddr2" {
  params = { ip = "10.77.1.50", cidr_netmask = 24, nic = "link1" }
  runs   = "ip -o address | grep 10.77.1.50/"
  break  = "ip address del 10.77.1.50/24 dev link1"
}

agent "ocf:heartbeat:IPaddr" {
  params = { ip = "10.77.1.50", cidr_netmask = 24, nic = "link1" }
  runs   = "ip -o address | grep 10.77.1.50/"
  break  = "ip address del 10.77.1.50/24 dev link1"
}

agent "ocf:heartbeat:IPv6addr" {
  params = { ipv6addr = "fd00:77:0:1::50", cidr_netmask = 64, nic = "link1" }
  runs   = "ip -o address | grep fd00:77:0:1::50/"
  break  = "ip address del fd00:77:0:1::50/64 dev link1"
}

agent "ocf:heartbeat:IPsrcaddr" {
  params  = { ipaddress = "10.77.9.2", cidr_netmask = 24, destination = "10.77.9.0/24" }
  prepare = <<-END
    ip link add spare up type veth peer name other
    ip link set other up
    ip address add 10.77.9.1/24 dev spare
    ip address add 10.77.9.2/24 dev spare
  END
  runs    = "ip route | grep 'src 10.77.9.2'"
  break   = "ip route replace 10.77.9.0/24 dev spare src 10.77.9.1"
}

agent "ocf:heartbeat:Route" {
  params = { destination = "10.77.9.0/24", gateway = "10.77.1.254" }
  runs   = "ip route | grep 10.77.9.0/24"
  break  = "ip route del 10.77.9.0/24"
}

agent "ocf:heartbeat:SendArp" {
  note   = "seen by its state file only"
  params = { ip = "10.77.1.50", nic = "link1" }
  runs   = "test -e /run/resource-agents/SendArp_it"
  break  = "rm /run/resource-agents/SendArp_it"
}

agent "ocf:heartbeat:iface-bridge" {
  params = { bridge_name = "br0" }
  runs   = "ip link show br0"
  break  = "ip link del br0"
}

agent "ocf:heartbeat:iface-macvlan" {
  params = { device = "link1", name = "mv0" }
  runs   = "ip link show mv0"
  break  = "ip link del mv0"
}

agent "ocf:heartbeat:iface-vlan" {
  kernel  = true
  params  = { vlan_interface = "link1", vlan_id = 7, vlan_name = "vlan7" }
  prepare = "modprobe 8021q"
  runs    = "ip link show vlan7"
  break   = "ip link del vlan7"
}

agent "ocf:heartbeat:portblock" {
  note     = "its stop leaves the rule: the agent looks for `tcp` where iptables 1.8.9 lists `6`"
  fails_at = "move"
  needs    = ["iptables"]
  params   = { protocol = "tcp", portno = 9999, action = "block" }
  runs     = "iptables -n -L INPUT | grep 9999"
  break    = "iptables -F INPUT; rm /run/resource-agents/it"
}

agent "ocf:heartbeat:dnsupdate" {
  note    = "against a name server on each host"
  needs   = ["named", "nsupdate"]
  params  = { hostname = "www.lab.test", ip = "10.77.1.50", server = "127.0.0.1", unregister_on_stop = true }
  prepare = <<-END
    echo 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };
      zone "lab.test" { type primary; file "lab"; allow-update { 127.0.0.1; }; };' >/etc/bind/named.conf
    printf '@ 60 SOA ns root 1 60 60 60 60\n@ NS ns\nns A 127.0.0.1\n' >/var/cache/bind/lab
    named -u bind
  END
  runs    = "dig +short @127.0.0.1 www.lab.test | grep -x 10.77.1.50"
  break   = "printf 'server 127.0.0.1\\nupdate delete www.lab.test\\nsend\\n' | nsupdate"
}

# Storage.

agent "ocf:heartbeat:Filesystem" {
  note    = "tmpfs"
  needs   = ["fuser"]
  params  = { device = "tmpfs", directory = "/srv/data", fstype = "tmpfs" }
  prepare = "mkdir /srv/data"
  runs    = "mountpoint /srv/data"
  break   = "umount /srv/data"
}

agent "ocf:heartbeat:symlink" {
  params = { link = "/srv/link", target = "/etc/hosts" }
  runs   = "test -L /srv/link"
  break  = "rm /srv/link"
}

agent "ocf:heartbeat:LVM" {
  needs   = ["lvm"]
  kernel  = true
  params  = { volgrpname = "data" }
  prepare = <<-END
    modprobe dm-mod
    echo 'activation { udev_sync = 0 udev_rules = 0 }' >/etc/lvm/lvm.conf
    vgcreate data /dev/ubdb
    lvcreate --activate n --zero n --size 8m --name one data
  END
  runs    = "dmsetup info data-one"
  break   = "vgchange --activate n data"
}

agent "ocf:heartbeat:LVM-activate" {
  needs   = ["lvm"]
  kernel  = true
  params  = { vgname = "data", vg_access_mode = "system_id" }
  prepare = <<-END
    modprobe dm-mod
    echo 'activation { udev_sync = 0 udev_rules = 0 } global { system_id_source = "uname" }' >/etc/lvm/lvm.conf
    vgcreate data /dev/ubdb
    lvcreate --activate n --zero n --size 8m --name one data
  END
  runs    = "dmsetup info data-one"
  break   = "vgchange --activate n data"
}

agent "ocf:heartbeat:mdraid" {
  needs   = ["mdadm"]
  kernel  = true
  params  = { mdadm_conf = "/etc/md.conf", md_dev = "/dev/md0" }
  prepare = <<-END
    modprobe raid1
    mdadm --create /dev/md0 --run --force --level 1 --raid-devices 1 /dev/ubdb
    mdadm --detail --scan >/etc/md.conf
    mdadm --stop /dev/md0
  END
  runs    = "grep ^md0 /proc/mdstat"
  break   = "mdadm --stop /dev/md0"
}

agent "ocf:heartbeat:Raid1" {
  needs   = ["mdadm"]
  kernel  = true
  params  = { raidconf = "/etc/md.conf", raiddev = "/dev/md0", udev = false }
  prepare = <<-END
    modprobe raid1
    mdadm --create /dev/md0 --run --force --level 1 --raid-devices 1 /dev/ubdb
    mdadm --detail --scan >/etc/md.conf
    mdadm --stop /dev/md0
  END
  runs    = "grep ^md0 /proc/mdstat"
  break   = "mdadm --stop /dev/md0"
}

agent "ocf:heartbeat:crypt" {
  needs   = ["cryptsetup"]
  kernel  = true
  params  = { encrypted_dev = "/dev/ubdb", crypt_dev = "safe", key_file = "/etc/disk.key", crypt_type = "luks1" }
  prepare = <<-END
    modprobe dm-crypt
    head -c 32 /dev/urandom >/etc/disk.key
    cryptsetup luksFormat --batch-mode --type luks1 --pbkdf-force-iterations 1000 /dev/ubdb /etc/disk.key
  END
  runs    = "dmsetup info safe"
  break   = "cryptsetup close safe"
}

agent "ocf:heartbeat:sfex" {
  note    = "on a disk of each host, so the lock is not contended"
  kernel  = true
  params  = { device = "/dev/ubdb", lock_timeout = 5, monitor_interval = 2 }
  prepare = "sfex_init /dev/ubdb"
  runs    = "pidof sfex_daemon"
  break   = "kill -9 $(pidof sfex_daemon)"
}

agent "ocf:heartbeat:storage-mon" {
  note    = "calls `/usr/sbin/attrd_updater`: link that to `ha`"
  kernel  = true
  params  = { drives = "/dev/ubdb" }
  prepare = "ln -s ha /usr/sbin/attrd_updater"
  runs    = "test -e /run/resource-agents/storage-mon-it.state"
  effect  = "attribute '#health-it' | grep green"
  break   = "rm /run/resource-agents/storage-mon-it.state"
}

agent "ocf:heartbeat:iSCSITarget" {
  note    = "with tgt"
  needs   = ["tgtd"]
  params  = { implementation = "tgt", iqn = "iqn.2001-01.test.lab:disk", tid = 1 }
  prepare = <<-END
    tgtd
    until tgtadm --mode system --op show; do sleep 1; done
  END
  runs    = "tgtadm --mode target --op show | grep test.lab"
  break   = "tgtadm --mode target --op delete --tid 1"
}

agent "ocf:heartbeat:iSCSILogicalUnit" {
  note    = "with tgt"
  needs   = ["tgtd"]
  params  = { implementation = "tgt", target_iqn = "iqn.2001-01.test.lab:disk", lun = 1, path = "/srv/disk" }
  prepare = <<-END
    tgtd
    until tgtadm --mode system --op show; do sleep 1; done
    tgtadm --mode target --op new --tid 1 --targetname iqn.2001-01.test.lab:disk
    truncate --size 8M /srv/disk
  END
  runs    = "tgtadm --mode target --op show | grep /srv/disk"
  break   = "tgtadm --mode logicalunit --op delete --tid 1 --lun 1"
}

# Servers.

agent "ocf:heartbeat:nginx" {
  note    = "its start hangs unless nginx has an `error_log` file"
  needs   = ["nginx", "curl"]
  params  = { httpd = "/usr/sbin/nginx", configfile = "/etc/nginx/nginx.conf" }
  prepare = "printf 'pid /run/nginx.pid;\\nerror_log /srv/log;\\nevents {}\\nhttp { server { listen 80; } }\\n' >/etc/nginx/nginx.conf"
  runs    = "curl -s http://127.0.0.1/"
  break   = "kill -STOP $(pidof nginx); kill -9 $(pidof nginx)"
}

agent "ocf:heartbeat:apache" {
  needs  = ["apache2", "curl"]
  params = { httpd = "/usr/sbin/apache2", configfile = "/etc/apache2/apache2.conf", statusurl = "http://127.0.0.1/server-status" }
  runs   = "curl -s http://127.0.0.1/"
  break  = "kill -STOP $(pidof apache2); kill -9 $(pidof apache2)"
}

agent "ocf:heartbeat:Squid" {
  needs   = ["squid", "netstat"]
  params  = { squid_exe = "/usr/sbin/squid", squid_conf = "/etc/squid/squid.conf", squid_pidfile = "/run/squid.pid", squid_port = 3128 }
  prepare = "printf 'http_port 3128\\npinger_enable off\\nshutdown_lifetime 0 seconds\\nmax_filedescriptors 1024\\n' >/etc/squid/squid.conf"
  runs    = "listens 3128"
  break   = "kill -STOP $(pidof squid); kill -9 $(pidof squid)"
}

agent "ocf:heartbeat:named" {
  needs   = ["named", "host"]
  params  = { named_user = "bind", named_config = "/etc/bind/named.conf" }
  prepare = <<-END
    echo 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };
      zone "localhost" { type primary; file "/etc/bind/db.local"; };' >/etc/bind/named.conf
    install -d -o bind /run/named
  END
  runs    = "listens 53"
  effect  = "host localhost 127.0.0.1"
  break   = "kill -9 $(pidof named)"
}

agent "ocf:heartbeat:dhcpd" {
  needs   = ["dhcpd"]
  params  = { config = "/etc/dhcp/dhcpd.conf", chrooted = false, leases = "dhcpd.leases", pid = "/run/dhcpd.pid", user = "root", group = "root", interface = "link1" }
  prepare = "echo 'subnet 10.77.1.0 netmask 255.255.255.0 {}' >/etc/dhcp/dhcpd.conf; touch /var/lib/dhcp/dhcpd.leases"
  runs    = "listens 67"
  break   = "kill -9 $(pidof dhcpd)"
}

agent "ocf:heartbeat:rsyslog" {
  needs   = ["rsyslogd"]
  params  = { configfile = "/etc/rsyslog.conf" }
  prepare = "printf 'module(load=\"imuxsock\")\\n*.* /srv/log\\n' >/etc/rsyslog.conf"
  runs    = "pidof rsyslogd"
  effect  = "logger hello; grep hello /srv/log"
  break   = "kill -9 $(pidof rsyslogd)"
}

agent "ocf:heartbeat:rsyncd" {
  note    = "broken with its pid file removed: the agent refuses to start over a stale one"
  needs   = ["rsync"]
  params  = { binpath = "/usr/bin/rsync", conffile = "/etc/rsyncd.conf" }
  prepare = "echo 'pid file = /run/rsyncd.pid' >/etc/rsyncd.conf"
  runs    = "rsync 127.0.0.1::"
  break   = "kill -9 $(cat /run/rsyncd.pid; rm /run/rsyncd.pid)"
}

agent "ocf:heartbeat:vsftpd" {
  note    = "as rsyncd; the agent searches processes for `binpath`, which must have no directory and differ from its own name"
  needs   = ["vsftpd"]
  params  = { binpath = "vsftpd-server", conffile = "/etc/vsftpd.conf" }
  prepare = "printf 'listen=YES\\nbackground=YES\\n' >/etc/vsftpd.conf; ln -s vsftpd /usr/sbin/vsftpd-server"
  runs    = "listens 21"
  break   = "kill -9 $(cat /run/vsftpd.pid; rm /run/vsftpd.pid)"
}

agent "ocf:heartbeat:Xinetd" {
  needs   = ["xinetd"]
  params  = { service = "echo" }
  prepare = <<-END
    printf 'service echo\n{\ndisable = yes\ntype = INTERNAL\nsocket_type = stream\nwait = no\n}\n' >/etc/xinetd.d/echo
    xinetd -stayalive
  END
  runs    = "listens 7"
  break   = "sed -i 's/disable = no/disable = yes/' /etc/xinetd.d/echo; kill -HUP $(pidof xinetd)"
}

agent "ocf:heartbeat:slapd" {
  needs   = ["slapd", "ldapsearch"]
  params  = { config = "/etc/ldap/slapd.d", user = "openldap", group = "openldap", services = "ldap://127.0.0.1" }
  prepare = "install -d -o openldap /run/slapd"
  runs    = "ldapsearch -x -H ldap://127.0.0.1 -s base -b ''"
  break   = "kill -9 $(pidof slapd)"
}

agent "ocf:heartbeat:dovecot" {
  needs = ["/usr/lib/dovecot/imap"]
  runs  = "listens 143"
  break = "kill -9 $(pidof dovecot)"
}

agent "ocf:heartbeat:postfix" {
  needs   = ["postfix"]
  prepare = "printf 'compatibility_level = 3\\nmyhostname = lab.test\\ndefault_transport = error\\nalias_maps =\\n' >/etc/postfix/main.cf"
  runs    = "listens 25"
  break   = "kill -9 $(pidof master)"
}

agent "ocf:heartbeat:anything" {
  params  = { binfile = "/srv/sleeper", cmdline_options = "infinity" }
  prepare = "cp /bin/sleep /srv/sleeper"
  runs    = "pidof sleeper"
  break   = "kill -9 $(pidof sleeper)"
}

# Databases.

agent "ocf:heartbeat:pgsql" {
  note    = "one server; [replicated](../recipes/postgresql-ocf.md)"
  needs   = ["pg_createcluster"]
  params  = { pgctl = "/srv/bin/pg_ctl", psql = "/srv/bin/psql", pgdata = "/srv/pg" }
  prepare = <<-END
    install -d -o postgres /srv/pg /run/postgresql
    ln -s $(ls -d /usr/lib/postgresql/*/bin | tail -1) /srv/bin
    su postgres -c '/srv/bin/initdb --no-sync /srv/pg'
  END
  runs    = "su postgres -c 'psql -l'"
  break   = "kill -9 $(head -1 /srv/pg/postmaster.pid)"
}

agent "ocf:heartbeat:mysql" {
  note    = "one server"
  needs   = ["mariadbd"]
  params  = { config = "/etc/mysql/my.cnf", binary = "/usr/sbin/mariadbd", log = "/srv/mysql/log", datadir = "/srv/mysql", socket = "/run/mysqld/mysqld.sock", pid = "/run/mysqld/mysqld.pid" }
  prepare = <<-END
    install -d -o mysql /run/mysqld
    mariadb-install-db --user=mysql --datadir=/srv/mysql --skip-test-db
  END
  runs    = "mysqladmin status"
  break   = "kill -9 $(pidof mariadbd)"
}

agent "ocf:heartbeat:redis" {
  needs    = ["redis-server"]
  params   = { config = "/etc/redis/redis.conf" }
  prepare  = "printf 'protected-mode no\\ndir /var/lib/redis\\nrepl-diskless-sync-delay 0\\n' >/etc/redis/redis.conf"
  runs     = "redis-cli ping"
  effect   = "redis-cli info | grep state=online"
  promoted = "redis-cli info | grep role:master"
  break    = "kill -9 $(pidof redis-server)"
}

# Agents that tell the cluster, or people, of their host.

agent "ocf:heartbeat:ethmonitor" {
  needs  = ["arping", "bc"]
  params = { interface = "link1" }
  runs   = "test -e /run/resource-agents/it"
  effect = "attribute ethmonitor-link1 | grep -x 1"
  break  = "rm /run/resource-agents/it"
}

agent "ocf:heartbeat:SysInfo" {
  runs   = "test -e /run/resource-agents/SysInfo-it"
  effect = "attribute cpu_cores"
  break  = "rm /run/resource-agents/SysInfo-it"
}

agent "ocf:heartbeat:NodeUtilization" {
  params = { utilization_hv_memory = false }
  runs   = "test -e /run/resource-agents/NodeUtilization.it"
  effect = "/run/ha/sbin/crm_attribute --node $(hostname) --utilization --query --name cpu"
  break  = "rm /run/resource-agents/NodeUtilization.it"
}

agent "ocf:heartbeat:MailTo" {
  note    = "the mail stays in the queue of its host"
  needs   = ["mail", "postfix"]
  params  = { email = "root@localhost" }
  prepare = "printf 'compatibility_level = 3\\nmyhostname = lab.test\\ndefault_transport = error\\nalias_maps =\\n' >/etc/postfix/main.cf"
  runs    = "test -e /run/resource-agents/MailTo_it"
  effect  = "grep -r Takeover /var/spool/postfix/maildrop"
  break   = "rm /run/resource-agents/MailTo_it"
}

agent "ocf:heartbeat:ClusterMon" {
  params = { pidfile = "/run/mon.pid", htmlfile = "/run/mon.html" }
  runs   = "kill -0 $(cat /run/mon.pid)"
  effect = "grep host2 /run/mon.html"
  break  = "kill -9 $(cat /run/mon.pid); rm /run/mon.html"
}

agent "ocf:pacemaker:ClusterMon" {
  params = { pidfile = "/run/mon.pid", htmlfile = "/run/mon.html" }
  runs   = "kill -0 $(cat /run/mon.pid)"
  effect = "grep host2 /run/mon.html"
  break  = "kill -9 $(cat /run/mon.pid); rm /run/mon.html"
}

agent "ocf:pacemaker:ping" {
  needs  = ["ping"]
  params = { host_list = "10.77.1.254", multiplier = 100, attempts = 1, dampen = "1s", pidfile = "/run/it.state" }
  runs   = "attribute pingd | grep -x 100"
  break  = "rm /run/it.state"
}

agent "ocf:pacemaker:attribute" {
  params = { name = "here", state = "/run/it.state" }
  runs   = "attribute here | grep -x 1"
  break  = "rm /run/it.state"
}

agent "ocf:pacemaker:ifspeed" {
  params = { iface = "link1", dampen = 1 }
  runs   = "attribute ifspeed | grep '^[1-9]'"
  break  = "rm /run/resource-agents/*it"
}

agent "ocf:pacemaker:HealthCPU" {
  # The value counts only after 30 s without a change, so it must not follow the machine's load.
  params = { state = "/run/it.state", red_limit = "0", yellow_limit = "0" }
  runs   = "test -e /run/it.state"
  effect = "attribute '#health-cpu'"
  break  = "rm /run/it.state"
}

agent "ocf:pacemaker:HealthIOWait" {
  params = { state = "/run/it.state" }
  runs   = "test -e /run/it.state"
  effect = "attribute '#health-iowait'"
  break  = "rm /run/it.state"
}

agent "ocf:pacemaker:SysInfo" {
  params = { pidfile = "/run/it.state" }
  runs   = "test -e /run/it.state"
  effect = "attribute cpu_cores"
  break  = "rm /run/it.state"
}

# Agents for tests, which manage nothing but a file.

agent "ocf:heartbeat:Dummy" {
  params = { state = "/run/it.state" }
  runs   = "test -e /run/it.state"
  break  = "rm /run/it.state"
}

agent "ocf:pacemaker:Dummy" {
  params = { state = "/run/it.state" }
  runs   = "test -e /run/it.state"
  break  = "rm /run/it.state"
}

agent "ocf:heartbeat:dummypy" {
  params = { state = "/run/it.state" }
  runs   = "test -e /run/it.state"
  break  = "rm /run/it.state"
}

agent "ocf:heartbeat:Delay" {
  params = { startdelay = 1, stopdelay = 1, mondelay = 1 }
  runs   = "test -e /run/resource-agents/Delay_it"
  break  = "rm /run/resource-agents/Delay_it"
}

agent "ocf:heartbeat:Stateful" {
  params   = { state = "/run/it.state" }
  runs     = "test -e /run/it.state"
  promoted = "grep -Eix 'master|promoted' /run/it.state"
  break    = "rm /run/it.state"
}

agent "ocf:pacemaker:Stateful" {
  params   = { state = "/run/it.state" }
  runs     = "test -e /run/it.state"
  promoted = "grep -Eix 'master|promoted' /run/it.state"
  break    = "rm /run/it.state"
}

# Containers and guests.

agent "ocf:heartbeat:podman" {
  note   = "a local image without `/bin/true`, which therefore needs `monitor_cmd`; no cgroups"
  needs  = ["podman", "crun", "busybox"]
  engine = "podman"
  params = {
    image       = "localhost/it:1"
    run_opts    = "--pull never --network host --cgroups disabled --stop-signal KILL"
    monitor_cmd = "sleep 0"
  }
  runs  = "listens 80"
  break = "kill -9 $(pgrep -x httpd)"
}

agent "ocf:heartbeat:VirtualDomain" {
  note    = "an emulated guest, moved by a shutdown and a start; see its [known faults](#podman-and-virtualdomain)"
  needs   = ["libvirtd", "virsh", "qemu-system-x86_64", "nasm"]
  engine  = "libvirt"
  params  = { config = "/srv/shared/it.xml" }
  prepare = "libvirtd --daemon </dev/null >/var/log/libvirtd.log 2>&1; virsh domcapabilities"
  runs    = "pgrep -f '[g]uest=it,'"
  break   = "kill -9 $(pgrep -f '[g]uest=it,')"
}

# Agents that are not played.

skip "It calls a cloud's API or metadata address, or serves a cloud's load balancer, and is never run." {
  agents = ["aliyun-*", "aws*", "azure-*", "gcp-*", "ocivip", "openstack-*"]
}

skip "It would fetch images from outside the lab, and needs a container engine." {
  agents = ["docker", "docker-compose", "rkt"]
}

skip "Its [recipe](../recipes/README.md) is played instead, with a client that writes." {
  agents = ["mariadb", "drbd", "nfsserver", "exportfs", "pgsqlms"]
}

skip "It manages proprietary software." {
  agents = ["SAP*", "WAS", "WAS6", "db2", "eDir88", "ids", "jira", "oraasm", "oracle", "oralsnr", "sybaseASE", "vmware"]
}

skip "It needs hardware that lab hosts lack: a RAID controller, a SCSI or SMART disk, a bell." {
  agents = ["AudibleAlarm", "HealthSMART", "ICP", "LinuxSCSI", "ServeRAID", "mpathpersist", "scsi2reservation", "sg_persist"]
}

skip "It needs a hypervisor, or containers inside the host." {
  agents = ["ManageVE", "Xen", "lxc", "lxd-info", "machine-info"]
}

skip "It needs a module that the lab's kernel lacks." {
  agents = ["ZFS", "nvmet-*"]
}

skip "It needs corosync or Pacemaker's own daemons, which `ha` does not provide." {
  agents = ["clvm", "controld", "corosync-qnetd", "lvmlockd", "o2cb", "pingd", "remote"]
}

skip "Debian 12 has no package of what it manages." {
  agents = ["EvmsSCC", "Evmsd", "VIPArip", "asterisk", "jboss", "minio", "mysql-proxy", "pound", "vdo-vol"]
}

skip "Its package cannot be installed beside vsftpd or rsyslog." {
  agents = ["Pure-FTPd", "proftpd", "syslog-ng"]
}

skip "No case is written for it; nothing is known to keep it from lab hosts." {
  agents = ["AoEtarget", "CTDB", "ManageRAID", "SphinxSearchDaemon", "WinPopup", "conntrackd", "drbd-attr", "fio", "galera", "garbd", "ipsec", "iscsi", "kamailio", "ldirectord", "nagios", "nfsnotify", "ovsmonitor", "pgagent", "rabbitmq-*", "smb-share", "tomcat", "varnish", "zabbixserver"]
}
