#!/bin/sh
# Gives a host services that note on the shared disk when they start and stop.
set -e

cat >/usr/sbin/note <<'END'
#!/bin/sh
echo "$(hostname) $*" >>/srv/shared/notes
END

unit() { # NAME LINES
	cat >"/etc/systemd/system/$1.service" <<END
[Service]
ExecStart=/bin/sleep infinity
ExecStopPost=/usr/sbin/note $1 stopped
$2
END
}
unit libvirtd
unit blk-availability
unit shop 'Restart=always
ExecStartPre=/bin/sh -c "while [ -e /srv/shared/slow ]; do sleep 0.1; done"'

# systemd stops a mount only after every ordinary service, the daemon included.
printf '[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n' >/etc/systemd/system/srv-data.mount

# An agent that asks for its order as VirtualDomain and LVM-activate do. It is slow to
# stop, so that whatever does not wait for it is seen to stop first.
mkdir -p /usr/lib/ocf/resource.d/test
cat >/usr/lib/ocf/resource.d/test/guest <<'END'
#!/bin/sh
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
case $1 in
start)
	systemctl start libvirtd blk-availability
	systemd_drop_in 99-guest After "libvirtd.service blk-availability.service"
	setsid sleep infinity >/dev/null 2>&1 &
	echo $! >/run/guest.pid
	;;
stop) [ ! -e /run/guest.pid ] || { sleep 1 && kill "$(cat /run/guest.pid)" && rm /run/guest.pid && note guest stopped; } ;;
monitor) kill -0 "$(cat /run/guest.pid)" || exit 7 ;;
meta-data) echo '<resource-agent name="guest"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
esac
END
chmod +x /usr/sbin/note /usr/lib/ocf/resource.d/test/guest

# The network never counts as online, as on a host with one dead link.
cat >/etc/systemd/system/wait-online.service <<END
[Unit]
Before=network-online.target
[Service]
Type=oneshot
ExecStart=/bin/sleep infinity
[Install]
WantedBy=network-online.target
END
systemctl --quiet enable wait-online
