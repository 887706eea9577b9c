# Lists everything on this machine that an installation can leave behind, one item a line.
# An emulated systemd can need more than the usual 25 seconds to list its unit files.
export SYSTEMD_BUS_TIMEOUT=600
{
	# Skip the logs, which change anyway, and the boot partition, which is mounted only while somebody reads it.
	find / -xdev \( -path /proc -o -path /sys -o -path /efi -o -path /tmp -o -path /var/log/journal -o -path /root \) -prune \
		-o -printf 'file %M %p %l\n'
	find /run /dev/shm /tmp -xdev -printf 'file %p\n' | grep -v -e '/run/systemd' -e '/run/udev' -e '/run/log'
	systemctl list-unit-files --no-legend --plain | awk '{ print "unit file", $1, $2 }'
	systemctl list-units --all --no-legend --plain | awk '{ print "unit", $1 }' | grep -v -e efi -e blockdev
	find /sys/fs/cgroup -type d -printf 'control group %p\n' | grep -v efi
	awk '{ print "mount", $5 }' /proc/self/mountinfo | grep -v efi
	ip -oneline address | awk '{ print "address", $2, $4 }'
	ip -oneline link | awk '{ print "link", $2 }'
	ip route show table all | sed 's/^/route /;s/ expires.*//'
	ip rule | sed 's/^/rule /'
	[ -e /usr/sbin/nft ] && nft list tables
	for name in net.ipv4.ip_forward net.ipv4.conf.all.send_redirects net.ipv6.conf.all.forwarding fs.inotify.max_user_instances; do
		sysctl "$name"
	done
} | sort
